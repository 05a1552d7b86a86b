package vmft.demo.picture;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import vmft.testing.Wait;

/** The page of {@code vmft host --http} as a reader sees it, on computers that have a browser. */
public final class WatchedPage implements AutoCloseable {

  /** The browser, or null on a computer without one. */
  private final Browser browser;

  private WatchedPage(Browser browser) {
    this.browser = browser;
  }

  /**
   * Opens the page.
   *
   * @param address looks for it in what the host has printed
   */
  public static WatchedPage open(Supplier<Matcher> address) throws Exception {
    if (!Browser.isInstalled()) {
      return new WatchedPage(null);
    }
    WatchedPage page = new WatchedPage(new Browser());
    page.browser.show(1100, 900, "light");
    Wait.until("a page", () -> address.get().find());
    Matcher found = address.get();
    assertThat(found.find()).isTrue();
    page.browser.open(URI.create(found.group(1)));
    return page;
  }

  /** Waits until the page contains a text. */
  public void awaitText(String text) throws Exception {
    if (browser != null) {
      Wait.until(text, () -> browser.text().contains(text));
    }
  }

  @Override
  public void close() {
    if (browser != null) {
      browser.close();
    }
  }
}
