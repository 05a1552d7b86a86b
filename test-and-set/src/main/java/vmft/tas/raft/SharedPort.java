package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBufUtil;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.buffer.UnpooledByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFuture;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.handler.codec.ByteToMessageDecoder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.util.ConcurrentUtils;
import org.apache.ratis.util.NettyUtils;
import vmft.tls.Newcomers;
import vmft.tls.Owner;

/**
 * The port of a server. The first bytes of a connection show whether it carries a client's {@link
 * Frame frames}, or gRPC from another server. Connections that have not made a request yet are
 * limited; see {@link Newcomers}.
 *
 * <p>It owns the threads of all connections, because they must fit its listener. Ratis would also
 * wait two seconds before it ends them.
 */
final class SharedPort implements ServerInterceptor, AutoCloseable {
  /**
   * The number of threads for connections, which come from the other replicas and twice from each
   * live machine.
   */
  private static final int SERVER_THREADS = 4;

  private static final long CLOSE_SECONDS = 5;

  private static final int TLS_HANDSHAKE = 22;
  private static final int TLS_HEADER_BYTES = 5;

  private final EventLoopGroup acceptor =
      NettyUtils.newEventLoopGroup("test-and-set-acceptor", 1, /* useEpoll= */ false);

  private final EventLoopGroup workers =
      new NioEventLoopGroup(
          SERVER_THREADS, ConcurrentUtils.newThreadFactory("test-and-set-server")) {
        // A connection has its thread already when gRPC gets it.
        @Override
        public ChannelFuture register(Channel connection) {
          return connection.newSucceededFuture();
        }
      };

  private final Newcomers newcomers = new Newcomers(Newcomers.TIMEOUT);
  private final SslContext encryption;
  private final boolean isOnlyForOwner;
  private final Requests requests;

  /**
   * @param encryption null for a group without TLS
   */
  SharedPort(SslContext encryption, boolean isOnlyForOwner, Requests requests) {
    this.isOnlyForOwner = isOnlyForOwner;
    this.encryption = encryption;
    this.requests = requests;
  }

  NettyServerBuilder share(NettyServerBuilder server) {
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
    public void channelRead(ChannelHandlerContext listener, Object accepted) {
      Channel connection = (Channel) accepted;
      InetSocketAddress client = (InetSocketAddress) connection.remoteAddress();
      if (isOnlyForOwner && !Owner.hasOpened(client, connection.localAddress())) {
        connection.unsafe().closeForcibly(); // it has no thread yet
        return;
      }
      connection.config().setAllocator(UnpooledByteBufAllocator.DEFAULT); // a pool takes megabytes
      connection.pipeline().addLast(new FirstBytes(listener));
      var _ = workers.next().register(connection);
      Runnable close =
          () -> {
            var _ = connection.close();
          };
      if (client == null) { // it has already disconnected
        close.run();
        return;
      }
      newcomers.add(client, close);
      var _ = connection.closeFuture().addListener(closed -> newcomers.forget(client, close));
    }
  }

  /** Keeps the first bytes of a connection, and passes them on when it is removed. */
  private final class FirstBytes extends ByteToMessageDecoder {
    private final ChannelHandlerContext listener;
    private boolean decided;

    FirstBytes(ChannelHandlerContext listener) {
      this.listener = listener;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (decided || in.readableBytes() < needed(in)) {
        return;
      }
      decided = true;
      if (carriesFrames(in)) {
        serveFrames(context.channel());
        context.pipeline().remove(this);
      } else {
        context.channel().config().setAutoRead(false);
        listener.executor().execute(() -> serveGrpc(context));
      }
    }

    /** The first record of TLS, or the greeting. */
    private int needed(ByteBuf in) {
      if (encryption == null || in.getByte(0) != TLS_HANDSHAKE) {
        return Integer.BYTES;
      }
      return TLS_HEADER_BYTES
          + (in.readableBytes() < TLS_HEADER_BYTES ? 0 : in.getUnsignedShort(3));
    }

    /** A wrong guess only fails the handshake, or the greeting after it. */
    private boolean carriesFrames(ByteBuf in) {
      return encryption == null
          ? in.getInt(0) == Frame.HELLO
          : ByteBufUtil.indexOf(Unpooled.wrappedBuffer(Frame.PROTOCOL.getBytes(US_ASCII)), in) >= 0;
    }

    private void serveFrames(Channel connection) {
      InetSocketAddress client = (InetSocketAddress) connection.remoteAddress();
      connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
      if (encryption != null) {
        connection.pipeline().addLast(encryption.newHandler(connection.alloc()));
      }
      connection
          .pipeline()
          .addLast(
              new ClientConnection(
                  it -> requests.apply(it, client.getAddress()), () -> newcomers.admit(client)));
    }

    /** gRPC adds its handlers in a task of the connection's thread, so the bytes follow in one. */
    private void serveGrpc(ChannelHandlerContext context) {
      listener.fireChannelRead(context.channel());
      context
          .executor()
          .execute(() -> {
            if (!context.isRemoved()) {
              context.pipeline().remove(this);
              context.channel().config().setAutoRead(true);
            }
          });
    }

    /** The decoder would read on while the connection waits for gRPC. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {}

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      var _ = context.close();
    }
  }

  /** Called for each request of gRPC. */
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
