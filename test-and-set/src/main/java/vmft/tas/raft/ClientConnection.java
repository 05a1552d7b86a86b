package vmft.tas.raft;

import java.net.ProtocolException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.handler.codec.ByteToMessageDecoder;

/** The server's end of a {@link ServerConnection}. Any malformed byte ends the connection. */
final class ClientConnection extends ByteToMessageDecoder {
  /**
   * Requests whose answers have not left yet. A client has far fewer, unless it has given some up.
   * With more, its connection ends.
   */
  static final int MAX_UNANSWERED = 4 * RaftTestAndSet.MAX_REQUESTS;

  private final Function<Frame, CompletionStage<Frame>> requests;
  private final Runnable onGreeting;
  private boolean greeted;
  private int unanswered;

  /**
   * @param requests must not block; a failure ends the connection
   */
  ClientConnection(Function<Frame, CompletionStage<Frame>> requests, Runnable onGreeting) {
    this.requests = requests;
    this.onGreeting = onGreeting;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws ProtocolException {
    if (in.readableBytes() < Integer.BYTES || !context.channel().isActive()) {
      return;
    }
    if (!greeted) {
      greet(context, in.readInt());
      return;
    }
    int length = Frame.length(in.getInt(in.readerIndex()), Frame.MAX_REQUEST_BYTES);
    if (in.readableBytes() >= Integer.BYTES + length) {
      byte[] rest = new byte[length];
      in.skipBytes(Integer.BYTES).readBytes(rest);
      serve(context, Frame.decode(rest));
    }
  }

  private void greet(ChannelHandlerContext context, int hello) throws ProtocolException {
    if (hello != Frame.HELLO) {
      throw new ProtocolException("expected a greeting");
    }
    greeted = true;
    onGreeting.run();
    var _ = context.writeAndFlush(Unpooled.copyInt(Frame.HELLO));
  }

  private void serve(ChannelHandlerContext context, Frame request) throws ProtocolException {
    if (++unanswered > MAX_UNANSWERED) {
      throw new ProtocolException("too many requests");
    }
    var _ =
        requests
            .apply(request)
            .whenComplete((answer, failure) -> {
              var _ =
                  failure != null
                      ? context.close()
                      : context
                          .writeAndFlush(Unpooled.wrappedBuffer(answer.encode()))
                          .addListener(written -> unanswered--);
            });
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    var _ = context.close();
  }
}
