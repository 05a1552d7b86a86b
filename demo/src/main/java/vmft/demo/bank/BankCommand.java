package vmft.demo.bank;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.cli.ExitStatus;
import vmft.cli.Subcommand;
import vmft.core.Failure;
import vmft.core.VmftException;

/** {@code vmft bank}: audits a bank's disk image. */
@Command(
    name = "bank",
    description = {
      "Audit the disk image of the guest bank.",
      "The money must add up, the journal must be complete, and the checkpoints must agree with it."
          + " The image must not be in use.",
      ""
    },
    footer = {"", "Exit codes: 0 correct; 1 not correct; 2 not a bank's image."})
public final class BankCommand extends Subcommand {
  @Parameters(index = "0", paramLabel = "IMAGE", description = "Raw disk image.")
  private Path file;

  @Option(
      names = "--history",
      paramLabel = "FILE",
      description =
          "Everything that clients ever requested from this bank, as a demo saves it. The journal"
              + " must contain every acknowledged transfer, and no others.")
  private Path history;

  @Override
  public Integer call() {
    Audit.Result result =
        history == null
            ? new Audit().examine(readImage())
            : new Audit().examine(readImage(), readHistory());
    result.findings().forEach(this::println);
    println(
        (result.passed()
                ? "ok: the money adds up and the journal is complete"
                : "NOT CORRECT: %d findings".formatted(result.findings().size()))
            + "; %d transfers".formatted(result.transfers())
            + (history == null
                ? ""
                : ", %d of them acknowledged".formatted(result.acknowledged())));
    return (result.passed() ? ExitStatus.OK : ExitStatus.FAILED).code();
  }

  private BankImage readImage() {
    try {
      return BankImage.read(file);
    } catch (IOException | BankImage.NotABankException e) {
      throw unreadable(file, e);
    }
  }

  private TransferHistory readHistory() {
    try (BufferedReader in = Files.newBufferedReader(history)) {
      return TransferHistory.read(in);
    } catch (IOException | IllegalArgumentException e) {
      throw unreadable(history, e);
    }
  }

  private static VmftException unreadable(Path file, Exception cause) {
    String problem = cause instanceof NoSuchFileException ? "no such file" : cause.getMessage();
    return new VmftException(Failure.BAD_INPUT, file + ": " + problem, cause);
  }
}
