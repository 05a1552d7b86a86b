package vmft.tls;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.net.SocketAddress;

/** Lets an attempt to connect fail unless the server is {@linkplain Owner this user's}. */
final class OwnServerHandler extends ChannelDuplexHandler {
  private ChannelPromise attempt;

  @Override
  public void connect(
      ChannelHandlerContext context,
      SocketAddress server,
      SocketAddress own,
      ChannelPromise promise) {
    attempt = promise;
    context
        .connect(server, own)
        .addListener(done -> {
          if (!done.isSuccess()) {
            promise.tryFailure(done.cause());
          }
        });
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    try {
      Owner.requireServer(context.channel().remoteAddress(), context.channel().localAddress());
    } catch (IOException e) {
      var _ = context.close();
      attempt.tryFailure(e);
      return;
    }
    attempt.trySuccess();
    context.fireChannelActive();
    context.pipeline().remove(this);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    // Later handlers have never heard of this connection.
  }
}
