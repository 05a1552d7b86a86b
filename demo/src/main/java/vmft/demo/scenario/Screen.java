package vmft.demo.scenario;

import java.io.OutputStream;
import java.io.PrintStream;
import java.util.stream.Stream;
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

  /** Prints the checks and the verdict, and returns whether all have passed. */
  public boolean conclude(Proof proof, String claim) {
    heading("Proof");
    proof.checks().forEach(this::check);
    verdict(proof.passed(), claim);
    return proof.passed();
  }

  public void verdict(boolean proved, String claim) {
    line("");
    line(
        proved
            ? styled(Style.GREEN, "PROVED") + ": " + claim
            : styled(Style.RED, "NOT PROVED") + ": see the checks that FAILED above.");
  }

  /** Prints a step of a run. */
  public void progress(String format, Object... values) {
    line("  " + Demo.text(format, values));
  }

  /** Prints that the guest works and is protected. */
  public void announceProtection(String text) {
    progress("%s: %s", styled(Style.GREEN, "PROTECTED"), text);
  }

  /** Prints commands with which users can look further. */
  public void nextSteps(String... commands) {
    heading("Look inside");
    Stream.of(commands).forEach(command -> line("  " + command));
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
