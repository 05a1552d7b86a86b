package vmft.watch.netty;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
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

  /** Names that a foreign site cannot point at this host by DNS rebinding. */
  private static final Pattern LOCAL_HOST =
      Pattern.compile("(?i)(localhost|127\\.[0-9.]+|\\[::1])(:\\d+)?");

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
                connection ->
                    connection
                        .pipeline()
                        .addLast(
                            new HttpServerCodec(
                                new HttpDecoderConfig().setMaxHeaderSize(MAX_REQUEST_BYTES)),
                            new Visitor())),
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

  private Page pageFor(HttpRequest request) {
    if (request.decoderResult().isFailure() || !request.uri().startsWith("/")) {
      return Page.text("400 Bad Request", "This server only answers HTTP, for a path.\n");
    } else if (!Set.of(HttpMethod.GET, HttpMethod.HEAD).contains(request.method())) {
      return Page.text("405 Method Not Allowed", "This server only answers GET.\n");
    } else if (local && !LOCAL_HOST.matcher(request.headers().get("Host", "")).matches()) {
      return Page.text("421 Misdirected Request", "Open this page as http://localhost:PORT.\n");
    }
    return pages.apply(new QueryStringDecoder(request.uri()).rawPath());
  }

  private final class Visitor extends SimpleChannelInboundHandler<HttpRequest> {
    @Override
    protected void channelRead0(ChannelHandlerContext visitor, HttpRequest request) {
      Page page = pageFor(request);
      FullHttpResponse answer =
          new DefaultFullHttpResponse(
              HttpVersion.HTTP_1_1,
              HttpResponseStatus.parseLine(page.status()),
              Unpooled.wrappedBuffer(page.text().getBytes(UTF_8)));
      answer
          .headers()
          .set("Content-Type", page.type() + "; charset=utf-8")
          .setInt("Content-Length", answer.content().readableBytes())
          .set("Cache-Control", "no-store")
          .set("X-Content-Type-Options", "nosniff")
          .set("Connection", "close");
      visitor.writeAndFlush(answer).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext visitor, Throwable cause) {
      LOG.debug("visitor at {}: {}", visitor.channel().remoteAddress(), Sockets.describe(cause));
      visitor.close();
    }
  }
}
