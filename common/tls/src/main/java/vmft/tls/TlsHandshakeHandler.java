package vmft.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Hides a connection from later handlers until both ends are authenticated, and explains failures.
 */
final class TlsHandshakeHandler extends ChannelDuplexHandler {
  private final boolean isServer;
  private boolean authenticated;
  private boolean closedHere;

  /** Whether the other end has sent anything. */
  private boolean heard;

  private TlsHandshakeHandler(boolean isServer) {
    this.isServer = isServer;
  }

  static void add(Channel connection, SSLEngine engine, Executor handshakes) {
    DirectTls tls = new DirectTls(engine, handshakes);
    connection.attr(DirectTls.OF_CONNECTION).set(tls);
    TlsHandshakeHandler handshake = new TlsHandshakeHandler(!tls.engine().getUseClientMode());
    connection.pipeline().addLast(handshake.new FirstBytes(), tls, handshake);
  }

  private final class FirstBytes extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      heard = true;
      context.fireChannelRead(bytes);
    }
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    closedHere = true;
    var _ = context.close(promise);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    // Later handlers hear of it after the handshake.
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      if (handshake.isSuccess()) {
        authenticated = true;
        context.fireChannelActive();
      } else {
        exceptionCaught(context, handshake.cause());
      }
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (!authenticated && (closedHere || isServer && hasGivenUp(cause))) {
      // Clients on a busy host give up all the time, and they report it if it matters.
      var _ = context.close();
    } else {
      context.fireExceptionCaught(new IOException(explain(cause), failure));
    }
  }

  /** Whether a handshake has failed only because the other end left, or was too slow. */
  private static boolean hasGivenUp(Throwable cause) {
    // The JDK tells these apart only by text. A client that has no keys yet takes its leave
    // unencrypted, which is too short for a server that has them.
    String message = messageOf(cause);
    return cause instanceof IOException && !(cause instanceof SSLException)
        || cause instanceof SslHandshakeTimeoutException
        || message.startsWith("Insufficient buffer remaining for AEAD")
        || message.contains("close_notify")
        || message.contains("user_canceled");
  }

  /** The message without the name of the alert, which the JDK puts before it in brackets. */
  private static String messageOf(Throwable cause) {
    return cause.getMessage() == null
        ? cause.toString()
        : cause.getMessage().replaceFirst("^\\([a-z_]+\\) ", "");
  }

  /** One line about the other end. */
  private String explain(Throwable cause) {
    String message = messageOf(cause);
    if (cause instanceof NotSslRecordException) {
      return "it does not use TLS; start it with certificates";
    }
    if (cause instanceof CertificateExpiredException) {
      return "its certificate has expired";
    }
    if (message.startsWith("Extended key usage")) {
      return "its certificate is not for this service; observers can only watch consoles";
    }
    if (cause instanceof CertPathBuilderException || cause instanceof CertPathValidatorException) {
      return "its certificate is not signed by an authority that this host trusts";
    }
    if (!authenticated && heard && hasGivenUp(cause)) {
      return "it gave up during the TLS handshake; one of the hosts may be overloaded";
    }
    if (cause instanceof ClosedChannelException) {
      return "the connection ended during the TLS handshake; does it use certificates?";
    }
    if (message.startsWith("Received fatal alert")) {
      return "it rejects this host's certificate (" + message + ")";
    }
    return cause instanceof SSLException ? "TLS failed: " + message : message;
  }
}
