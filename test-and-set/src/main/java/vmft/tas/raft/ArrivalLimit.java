package vmft.tas.raft;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.util.NettyUtils;
import vmft.tls.Newcomers;

/**
 * Limits the connections to a replica that have not made a request yet; see {@link Newcomers}. gRPC
 * itself accepts any number and keeps them.
 *
 * <p>It owns the threads of these connections, because they must fit its listener. Ratis would also
 * wait two seconds before it ends them.
 */
final class ArrivalLimit implements ServerInterceptor, AutoCloseable {
  /** For connections: the other replicas, and two per live machine. */
  private static final int SERVER_THREADS = 4;

  private static final long CLOSE_SECONDS = 5;

  private final EventLoopGroup acceptor =
      NettyUtils.newEventLoopGroup("test-and-set-acceptor", 1, /* useEpoll= */ false);
  private final EventLoopGroup workers =
      NettyUtils.newEventLoopGroup("test-and-set-server", SERVER_THREADS, /* useEpoll= */ false);
  private final Newcomers newcomers = new Newcomers(Newcomers.TIMEOUT);

  NettyServerBuilder limit(NettyServerBuilder server) {
    return server
        .bossEventLoopGroup(acceptor)
        .workerEventLoopGroup(workers)
        .channelFactory(this::newListener)
        .intercept(this);
  }

  private NioServerSocketChannel newListener() {
    NioServerSocketChannel listener = new NioServerSocketChannel();
    listener.pipeline().addLast(new Arrivals());
    return listener;
  }

  /** Sees each connection before gRPC does. */
  private final class Arrivals extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      Channel connection = (Channel) accepted;
      InetSocketAddress client = (InetSocketAddress) connection.remoteAddress();
      if (client != null) {
        Runnable close =
            () -> {
              var unusedClose = connection.close();
            };
        newcomers.add(client, close);
        var unused =
            connection.closeFuture().addListener(closed -> newcomers.forget(client, close));
      }
      context.fireChannelRead(accepted);
    }
  }

  /** Called for each request. */
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> handler) {
    newcomers.admit((InetSocketAddress) call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    return handler.startCall(call, headers);
  }

  /** Call this after the server has stopped. Its port is free afterwards. */
  @Override
  public void close() {
    for (EventLoopGroup threads : List.of(acceptor, workers)) {
      threads
          .shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS)
          .awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
    }
  }
}
