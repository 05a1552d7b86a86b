package vmft.nbd.server.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import vmft.nbd.NbdException;
import vmft.nbd.server.ServerHandshake;
import vmft.nbd.server.ServerHandshake.Step;
import vmft.nbd.server.Session;
import vmft.tls.TlsSettings;

/** A connection until its export is open. Then a {@link TransmissionHandler} replaces it. */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
final class HandshakeHandler extends ByteToMessageDecoder {
  private final NbdServer server;
  private final ServerHandshake handshake;

  /** Whether input must wait, because an export is being opened or the connection ends. */
  private boolean busy;

  HandshakeHandler(NbdServer server) {
    this.server = server;
    this.handshake = new ServerHandshake(server.exports(), server.tls().isPresent());
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    reply(context, ServerHandshake.greeting());
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws ProtocolException {
    if (busy) {
      return;
    }
    ByteBuffer bytes = in.nioBuffer();
    Optional<Step> step = handshake.next(bytes);
    in.skipBytes(bytes.position());
    if (step.isPresent()) {
      take(context, step.get(), in);
    }
  }

  private void take(ChannelHandlerContext context, Step step, ByteBuf in) throws ProtocolException {
    switch (step) {
      case Step.Reply reply -> reply(context, reply.bytes());
      case Step.Close close -> {
        busy = true;
        context
            .writeAndFlush(Unpooled.wrappedBuffer(close.bytes()))
            .addListener(ChannelFutureListener.CLOSE);
      }
      case Step.StartTls start -> startTls(context, start, in);
      case Step.Open open -> {
        busy = true;
        if (server.admit(context.channel())) {
          open(context, open);
        } else {
          context.close();
        }
      }
    }
  }

  private void startTls(ChannelHandlerContext context, Step.StartTls start, ByteBuf in)
      throws ProtocolException {
    if (in.isReadable()) {
      // An attacker may have injected it, to be taken for encrypted input.
      throw new ProtocolException("expected nothing after STARTTLS, found unencrypted data");
    }
    ByteBuf ack = Unpooled.wrappedBuffer(start.bytes());
    boolean firstMessageInClear = true;
    context
        .pipeline()
        .addFirst(
            new SslHandler(
                server.tls().orElseThrow().newEngine(context.alloc()),
                firstMessageInClear,
                TlsSettings.HANDSHAKES));
    context.writeAndFlush(ack);
  }

  /** Opens the export on another thread, because that may wait for requests of other clients. */
  private void open(ChannelHandlerContext context, Step.Open step) {
    context.channel().config().setAutoRead(false);
    server
        .openingThreads()
        .execute(() -> {
          try {
            String remote = NbdServer.remote(context.channel());
            Session session = handshake.open(step, remote, context::close);
            context.executor().execute(() -> onOpened(context, step, session));
          } catch (NbdException e) {
            context.executor().execute(() -> onRefused(context, step, e));
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            context.close();
          }
        });
  }

  /** The inherited method would read on during a pause, because this decoder passes nothing on. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    discardSomeReadBytes();
  }

  private void onOpened(ChannelHandlerContext context, Step.Open step, Session session) {
    if (!context.channel().isActive()) {
      session.close();
      return;
    }
    reply(context, handshake.opened(step, session));
    context.channel().config().setAutoRead(true);
    context
        .pipeline()
        .replace(
            this,
            "transmission",
            new TransmissionHandler(server, session, handshake.agreement(step)));
  }

  private void onRefused(ChannelHandlerContext context, Step.Open step, NbdException reason) {
    server.onRefused(context.channel(), reason.getMessage());
    if (!context.channel().isActive()) {
      return;
    }
    busy = false;
    context.channel().config().setAutoRead(true);
    try {
      take(context, handshake.refused(step, reason), Unpooled.EMPTY_BUFFER);
      channelRead(context, Unpooled.EMPTY_BUFFER); // decodes input that has waited
    } catch (Exception e) {
      exceptionCaught(context, e);
    }
  }

  private static void reply(ChannelHandlerContext context, ByteBuffer bytes) {
    context.writeAndFlush(Unpooled.wrappedBuffer(bytes), context.voidPromise());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    busy = true;
    server.onFault(context.channel(), cause);
    context.close();
  }
}
