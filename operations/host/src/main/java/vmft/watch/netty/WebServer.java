package vmft.watch.netty;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DelimiterBasedFrameDecoder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.tls.Newcomers;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;
import vmft.watch.WatchPages.Page;

/**
 * Shows pages to browsers and monitoring. Each connection gets one answer, within the timeout for
 * new connections.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class WebServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WebServer.class);

  /** Browsers send less than one kilobyte, unless other servers on the host set cookies. */
  private static final int MAX_REQUEST_BYTES = 16 << 10;

  private static final Pattern REQUEST =
      Pattern.compile("(GET|HEAD) (/[^ ?]*)(\\?[^ ]*)? HTTP/1\\..*");

  /** Names that a foreign site cannot point at this host by DNS rebinding. */
  private static final Pattern LOCAL_HOST =
      Pattern.compile("(?im)^host: *(localhost|127\\.[0-9.]+|\\[::1])(:\\d+)? *\\r?$");

  private final EventLoopGroup thread = Sockets.thread("web");
  private final Channel listener;
  private final boolean local;
  private final Function<String, Page> pages;

  private WebServer(
      InetSocketAddress address, Predicate<Channel> entrance, Function<String, Page> pages)
      throws IOException {
    this.pages = pages;
    this.local = address.getAddress() != null && address.getAddress().isLoopbackAddress();
    Newcomers newcomers = new Newcomers(Newcomers.TIMEOUT);
    this.listener =
        Sockets.bind(
            Sockets.server(
                thread,
                newcomers,
                entrance,
                connection -> {
                  connection
                      .pipeline()
                      .addLast(
                          new DelimiterBasedFrameDecoder(
                              MAX_REQUEST_BYTES, Unpooled.copiedBuffer("\r\n\r\n", UTF_8)),
                          new Visitor());
                }),
            address);
  }

  /**
   * Starts to answer.
   *
   * @param tls decides whether visitors need a certificate; that of an observer will do
   * @param pages by path, which begins with a slash; called on one thread
   * @throws IOException if the address cannot be used; one line for the user
   */
  public static WebServer listen(
      InetSocketAddress address, TlsSettings tls, Function<String, Page> pages) throws IOException {
    // The operator names this port for monitoring, which runs as another user.
    return new WebServer(
        address,
        tls.protects(address) ? tls.admittingObservers().accepting(address) : _ -> true,
        pages);
  }

  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  @Override
  public void close() {
    Sockets.stop(thread);
  }

  private final class Visitor extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    protected void channelRead0(ChannelHandlerContext visitor, ByteBuf head) {
      String request = head.toString(UTF_8);
      Matcher line = REQUEST.matcher(request.lines().findFirst().orElse(""));
      Page page;
      if (!line.matches()) {
        page = Page.text("405 Method Not Allowed", "This server only answers GET.\n");
      } else if (local && !LOCAL_HOST.matcher(request).find()) {
        page = Page.text("421 Misdirected Request", "Open this page as http://localhost:PORT.\n");
      } else {
        page = pages.apply(line.group(2));
      }
      byte[] text = page.text().getBytes(UTF_8);
      String answer =
          """
          HTTP/1.1 %s\r
          Content-Type: %s; charset=utf-8\r
          Content-Length: %d\r
          Cache-Control: no-store\r
          X-Content-Type-Options: nosniff\r
          Connection: close\r
          \r
          """
              .formatted(page.status(), page.type(), text.length);
      boolean onlyHead = line.matches() && line.group(1).equals("HEAD");
      visitor
          .writeAndFlush(
              Unpooled.wrappedBuffer(answer.getBytes(UTF_8), onlyHead ? new byte[0] : text))
          .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext visitor, Throwable cause) {
      LOG.debug("visitor at {}: {}", visitor.channel().remoteAddress(), Sockets.describe(cause));
      visitor.close();
    }
  }
}
