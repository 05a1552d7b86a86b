package vmft.nbd.client.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.nbd.ExportName;
import vmft.nbd.NbdException;
import vmft.nbd.NbdException.Reason;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientCore;
import vmft.nbd.client.ClientHandshake;
import vmft.nbd.client.ClientRequest;
import vmft.nbd.client.ReplyDecoder;
import vmft.nbd.wire.Request;
import vmft.tls.Sockets;

/** One connection to the server, from the handshake to its end. Runs on the network thread. */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
final class ServerConnection extends ByteToMessageDecoder
    implements ClientHandshake.Line, ClientCore.Link {
  private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);

  private final NbdUri uri;
  private final Optional<SslContext> tls;
  private final Connector owner;
  private final ClientHandshake handshake;
  private Channel channel;
  private ReplyDecoder replies;
  private NbdException fault;
  private boolean ended;

  ServerConnection(
      NbdUri uri,
      ExportName export,
      List<String> contexts,
      Optional<SslContext> tls,
      Connector owner) {
    this.uri = uri;
    this.tls = tls;
    this.owner = owner;
    this.handshake = new ClientHandshake(uri, export, contexts, this);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    channel = context.channel();
  }

  /** Whether the server opened the export. */
  boolean agreed() {
    return replies != null;
  }

  // ---- receiving -------------------------------------------------------------------------------

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws NbdException, ProtocolException {
    if (fault != null || ended) {
      in.skipBytes(in.readableBytes());
      return;
    }
    ByteBuffer bytes = in.nioBuffer();
    if (replies == null) {
      handshake.take(bytes);
      replies = handshake.agreement().flatMap(it -> owner.onAgreed(this, it)).orElse(null);
    }
    if (replies != null) {
      replies.take(bytes);
    }
    in.skipBytes(bytes.position());
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
    if (event instanceof SslHandshakeCompletionEvent completion && completion.isSuccess()) {
      handshake.onEncrypted();
    }
    super.userEventTriggered(context, event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    giveUp(explain(cause));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    end(fault == null ? handshake.onHungUp("the server closed the connection") : fault);
  }

  /** The connection could not be established. */
  void onConnectFailed(Throwable cause) {
    end(fault == null ? explain(cause) : fault);
  }

  private void end(NbdException why) {
    if (!ended) {
      ended = true;
      owner.onEnded(this, why);
    }
  }

  // ---- sending ---------------------------------------------------------------------------------

  @Override
  public void send(ByteBuffer bytes) {
    channel.writeAndFlush(Unpooled.wrappedBuffer(bytes), channel.voidPromise());
  }

  @Override
  public void startTls() {
    channel
        .pipeline()
        .addFirst(tls.orElseThrow().newHandler(channel.alloc(), uri.host(), uri.port()));
  }

  @Override
  public void send(long cookie, ClientRequest request) {
    write(request.message(cookie));
    if (request.operation() == ClientRequest.Operation.WRITE) {
      channel.write(
          Unpooled.wrappedBuffer(request.source(), request.sourceFrom(), (int) request.length()),
          channel.voidPromise());
    }
  }

  private void write(Request request) {
    ByteBuffer bytes = ByteBuffer.allocate(Request.BYTES);
    request.encode(bytes);
    channel.write(Unpooled.wrappedBuffer(bytes.flip()), channel.voidPromise());
  }

  @Override
  public void flush() {
    channel.flush();
  }

  // ---- closing ---------------------------------------------------------------------------------

  /** Closes the connection because of a fault; the owner hears of it once it is closed. */
  void giveUp(NbdException why) {
    if (fault == null) {
      fault = why;
    }
    closeNow();
  }

  /**
   * Discards unsent data. A server without fencing must not receive it after the client has
   * repeated the same requests on another connection.
   */
  private void closeNow() {
    try {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
    } catch (ChannelException e) {
      LOG.debug("{}: closed by the server", uri);
    }
    channel.close();
  }

  /**
   * Closes a connection that is no longer needed, without telling the owner.
   *
   * @param idle whether no request is in flight; then the client says goodbye
   */
  void leave(boolean idle) {
    ended = true;
    if (idle && agreed()) {
      write(new Request(Request.DISCONNECT, 0, 0, 0));
      channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    } else {
      closeNow();
    }
  }

  // ---- faults ----------------------------------------------------------------------------------

  private NbdException explain(Throwable fault) {
    if (fault instanceof NbdException known) {
      return known;
    }
    if (fault instanceof DecoderException && fault.getCause() != null) {
      return explain(fault.getCause());
    }
    Reason reason = Reason.UNREACHABLE;
    String what = Sockets.describe(fault);
    if (fault instanceof ProtocolException) {
      reason = Reason.UNFIT;
    } else if (fault instanceof SSLException) {
      reason = Reason.REFUSED;
      what = "TLS failed: " + what;
    } else if (fault instanceof ConnectTimeoutException) {
      what = "connection timed out";
    } else if (fault instanceof ConnectException) {
      what = "connection refused; is the server running?";
    } else if (!(fault instanceof IOException)) {
      LOG.error("{}: unexpected failure", uri, fault);
    }
    return new NbdException(reason, uri + ": " + what.replaceAll("\\s+", " "), fault);
  }
}
