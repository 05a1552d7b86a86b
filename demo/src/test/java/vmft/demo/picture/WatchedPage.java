package vmft.demo.picture;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;

/** The page of {@code vmft host --http} as a reader sees it, on computers that have a browser. */
public final class WatchedPage implements AutoCloseable {

  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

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
    await("a page", () -> address.get().find());
    Matcher found = address.get();
    assertThat(found.find()).isTrue();
    page.browser.open(URI.create(found.group(1)));
    return page;
  }

  /** Waits until the page contains a text. */
  public void awaitText(String text) throws Exception {
    if (browser != null) {
      await(text, () -> browser.text().contains(text));
    }
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + PATIENCE_NANOS;
    while (!condition.call()) {
      assertThat(System.nanoTime()).as("waited for: " + what).isLessThan(deadline);
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  @Override
  public void close() {
    if (browser != null) {
      browser.close();
    }
  }
}
