package vmft.demo.scenario;

import java.io.OutputStream;
import java.io.PrintStream;
import vmft.cli.terminal.Terminal;
import vmft.picture.PictureData.Check;

/**
 * Where a demo prints. On a terminal, status lines replace each other and there is colour; in a
 * file or pipe every line stays and is plain text. Thread-safe.
 */
public final class Screen {
  private static final String REWRITE = "\r\033[K";
  private static final int WIDTH = 100;

  /** Any terminal has this many columns; a longer line could not be replaced. */
  static final int STATUS_WIDTH = 79;

  /** How to emphasise text on a terminal. */
  enum Style {
    BOLD(1),
    DIM(2),
    GREEN(32),
    RED(31),
    YELLOW(33);

    private final int code;

    Style(int code) {
      this.code = code;
    }
  }

  private final PrintStream out;
  private final boolean terminal;
  private boolean statusShown;
  private String booting = "";

  Screen(PrintStream out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  public static Screen stdout() {
    return new Screen(System.out, Terminal.isTerminal(1));
  }

  static Screen stderr() {
    return new Screen(System.err, Terminal.isTerminal(2));
  }

  /** A screen that shows nothing. */
  public static Screen none() {
    return new Screen(new PrintStream(OutputStream.nullOutputStream()), false);
  }

  /** Prints a line. */
  public synchronized void line(String text) {
    finishStatus();
    out.println(text);
    out.flush();
  }

  /** Prints an empty line and a heading. */
  public void heading(String text) {
    line("");
    line(styled(Style.BOLD, text));
  }

  /** Prints a check: one line if it fits, else the evidence on a second one. */
  public void check(Check check) {
    String mark = check.passed() ? styled(Style.GREEN, "ok    ") : styled(Style.RED, "FAILED");
    boolean fits = 12 + check.claim().length() + check.evidence().length() <= WIDTH;
    line("  " + mark + "  " + check.claim() + (fits ? ": " + check.evidence() : ""));
    if (!fits) {
      line("          " + styled(Style.DIM, check.evidence()));
    }
  }

  /** Shows the current status. On a terminal the next line or status replaces it. */
  public synchronized void status(String text) {
    if (terminal) {
      finishBooting();
      out.print(REWRITE + text);
      statusShown = true;
    } else {
      out.println(text);
    }
    out.flush();
  }

  /** Shows a line of a booting guest, dimmed, until the next output. Terminal only. */
  public synchronized void booting(String text) {
    if (terminal && !text.equals(booting)) {
      finishStatus();
      booting = text;
      out.print(styled(Style.DIM, text.substring(0, Math.min(text.length(), STATUS_WIDTH))));
      out.flush();
    }
  }

  String styled(Style style, String text) {
    return terminal ? "\033[" + style.code + "m" + text + "\033[0m" : text;
  }

  private void finishStatus() {
    if (statusShown) {
      out.println();
      statusShown = false;
    }
    finishBooting();
  }

  private void finishBooting() {
    if (!booting.isEmpty()) {
      out.print(REWRITE);
      booting = "";
    }
  }
}
