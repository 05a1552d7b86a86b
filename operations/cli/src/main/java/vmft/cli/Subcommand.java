package vmft.cli;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;
import vmft.core.VmftException;

/** A command with {@code --help} and {@code --version}. It returns its exit code. */
@Command(mixinStandardHelpOptions = true)
public abstract class Subcommand implements Callable<Integer> {
  @Spec protected CommandSpec spec;

  /**
   * Returns the writer for results. Like {@link #err}, it flushes at each {@code println} and
   * {@code printf}.
   */
  protected final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  protected final PrintWriter err() {
    return spec.commandLine().getErr();
  }

  protected final void println(Object result) {
    out().println(result);
  }

  protected final void printf(String format, Object... values) {
    out().printf(format, values);
  }

  /** Tells the user a line that is no result. */
  final void note(String line) {
    err().println("vmft: " + line);
  }

  /** What the user has typed. */
  protected final ParseResult typed() {
    return spec.commandLine().getParseResult();
  }

  protected final boolean isGiven(String option) {
    return typed().hasMatchedOption(option);
  }

  /**
   * Refuses the first of these options that is given.
   *
   * @param reason follows the option's name in the message
   */
  final void refuse(Predicate<OptionSpec> options, String reason) {
    for (OptionSpec option : typed().matchedOptions()) {
      if (options.test(option)) {
        throw VmftException.badInput(option.longestName() + reason);
      }
    }
  }
}
