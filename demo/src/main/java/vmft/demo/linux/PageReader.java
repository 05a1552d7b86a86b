package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.time.Duration;

/** Reads the same page again and again over one HTTP connection. */
final class PageReader extends GuestConnection {

  /** The page, or null before the first answer. */
  private String page;

  PageReader(InetSocketAddress address, Duration timeout) throws IOException {
    super(address, timeout);
  }

  @Override
  protected void request() throws IOException {
    String now = new String(http("GET /", "", 200), UTF_8);
    if (page != null && !now.equals(page)) {
      throw new ProtocolException("nginx sent another page than before: " + now);
    }
    page = now;
  }
}
