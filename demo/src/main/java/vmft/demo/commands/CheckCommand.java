package vmft.demo.commands;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import vmft.check.History;
import vmft.check.HistoryChecker;
import vmft.check.HistoryChecker.Finding;
import vmft.check.HistoryFile;
import vmft.cli.ExitStatus;
import vmft.cli.Subcommand;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.demo.scenario.AnswerTimes;

@Command(
    name = "check",
    description = "Check a demo's client history for lost, stale or repeated answers.")
final class CheckCommand extends Subcommand {
  @Parameters(
      index = "0",
      paramLabel = "HISTORY",
      description = "History to check: history.jsonl in the folder of a demo run.")
  private Path file;

  @Override
  public Integer call() {
    History history = read(file);
    List<Finding> findings = HistoryChecker.check(history);
    AnswerTimes answers = new AnswerTimes();
    history.operations().stream()
        .flatMap(operation -> operation.answer().stream())
        .forEach(answer -> answers.add(answer.answeredNanos()));
    printf(
        "%d operations, %d retries, %d unanswered, longest time without an answer: %s%n",
        history.size(),
        history.retries(),
        history.unanswered(),
        answers.count() < 2
            ? "unknown"
            : (long) answers.longestPauseMillis(Long.MIN_VALUE) + " ms");
    findings.forEach(this::println);
    if (findings.isEmpty()) {
      println("ok: linearizable; the clock never ran backwards; no token was repeated");
    }
    return (findings.isEmpty() ? ExitStatus.OK : ExitStatus.FAILED).code();
  }

  private static History read(Path file) {
    try (BufferedReader in = Files.newBufferedReader(file)) {
      return HistoryFile.read(in);
    } catch (NoSuchFileException e) {
      throw unreadable(file, "no such file", e);
    } catch (IOException | IllegalArgumentException e) {
      throw unreadable(file, e.getMessage(), e);
    }
  }

  private static VmftException unreadable(Path file, String reason, Exception cause) {
    return new VmftException(
        Failure.BAD_INPUT, "Cannot read history " + file + ": " + reason, cause);
  }
}
