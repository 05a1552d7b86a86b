package vmft.cli;

import java.io.PrintWriter;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;
import vmft.core.Program;
import vmft.core.Spelling;
import vmft.core.VmftException;
import vmft.engine.EngineUnavailableException;
import vmft.engine.jit.platform.HostLimits;
import vmft.playback.OtherRelease;
import vmft.service.guest.DebianParts;
import vmft.tls.TlsException;

/** Turns every exception into one line on stderr and an exit status. */
final class Errors implements IParameterExceptionHandler, IExecutionExceptionHandler {
  /** Reports a wrong option or argument. */
  @Override
  public int handleParseException(ParameterException e, String[] args) {
    CommandSpec command = e.getCommandLine().getCommandSpec();
    String message =
        e instanceof UnmatchedArgumentException unmatched
            ? unknown(unmatched.getUnmatched().get(0), command)
            : uncapitalized(e.getMessage()) + "; see %s --help".formatted(typed(command));
    return report(e.getCommandLine(), e, ExitStatus.USAGE, message);
  }

  /** A command as users type it, such as {@code ./vmft disk copy}. */
  static String typed(CommandSpec command) {
    return command.qualifiedName().replaceFirst("^vmft", Program.NAME);
  }

  private static String uncapitalized(String sentence) {
    return sentence.substring(0, 1).toLowerCase(Locale.ROOT)
        + sentence.substring(1).replaceFirst("\\.$", "");
  }

  private static String unknown(String argument, CommandSpec command) {
    String name = typed(command);
    if (argument.startsWith("-")) {
      return "unknown option '%s'.%s See %s --help"
          .formatted(
              argument.replaceFirst("(?s)=.*", ""), // its value may be a secret
              Spelling.didYouMean(
                  argument.replaceFirst("(?s)=.*", ""), command.optionsMap().keySet()),
              name);
    }
    return command.subcommands().isEmpty()
        ? "unexpected argument '%s'; see %s --help".formatted(argument, name)
        : Program.named("unknown command '%s'.%s ./vmft help --all lists all commands.")
            .formatted(argument, Spelling.didYouMean(argument, command.subcommands().keySet()));
  }

  /** Reports an exception that a command has thrown. */
  @Override
  public int handleExecutionException(Exception e, CommandLine commandLine, ParseResult parsed) {
    if (e instanceof OtherRelease release) {
      try {
        return RecordingRelease.run(release, parsed.originalArgs(), commandLine.getErr());
      } catch (VmftException unavailable) {
        return report(
            commandLine, e, ExitStatus.of(unavailable.failure()), unavailable.getMessage());
      }
    }
    if (e instanceof DebianParts.Explained failed) {
      return failed.exitCode();
    }
    if (e instanceof VmftException expected) {
      return report(commandLine, e, ExitStatus.of(expected.failure()), expected.getMessage());
    }
    if (e instanceof InterruptedException) { // whoever stopped the command knows
      return ExitStatus.FAILED.code();
    }
    if (e instanceof TlsException) {
      return report(commandLine, e, ExitStatus.USAGE, e.getMessage());
    }
    for (Throwable cause = e; cause != null; cause = cause.getCause()) { // also of another thread
      if (cause instanceof EngineUnavailableException) { // says what to install, or names a limit
        return report(commandLine, e, ExitStatus.MISSING, cause.getMessage());
      }
      if (cause instanceof OutOfMemoryError) {
        return report(
            commandLine, e, ExitStatus.MISSING, HostLimits.HERE.explain(cause.getMessage()));
      }
    }
    return report(
        commandLine,
        e,
        ExitStatus.FAILED,
        e + ". This is a bug in vmft; VMFT_DEBUG=1 prints the stack trace");
  }

  private static int report(CommandLine commandLine, Exception e, ExitStatus status, String line) {
    PrintWriter err = commandLine.getErr();
    err.println("vmft: " + line.strip().replaceAll("\\s*\\R\\s*", " "));
    if ("1".equals(System.getenv("VMFT_DEBUG"))) {
      e.printStackTrace(err);
    }
    err.flush();
    return status.code();
  }
}
