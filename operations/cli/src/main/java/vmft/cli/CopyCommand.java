package vmft.cli;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.core.Failure;
import vmft.core.FileProblem;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.mail.GuestCommand;
import vmft.service.Names;
import vmft.service.image.CopiedFiles;
import vmft.service.image.Transfer;

/** Copies files between this host and a service, as {@code docker cp} does. */
@Command(
    name = "cp",
    description = {
      "Copy a file or folder into or out of a service of a running machine.",
      "",
      "If TO is a folder, the copy goes into it. FOLDER/. copies the content of a folder. Files"
          + " of the same names are replaced. The copy continues through a takeover."
    },
    footer = {
      "",
      "Examples:",
      "  ${vmft} cp ./photos/. blog:/var/www/uploads --service web",
      "  ${vmft} cp blog:files/project/data ./backup --machine"
    })
final class CopyCommand extends Subcommand {
  private static final Pattern IN_MACHINE = Pattern.compile("(\\w[\\w.@-]*):(.*)", Pattern.DOTALL);
  private static final String PROGRAM = "/usr/lib/vmft/copy";
  private static final int NO_SUCH_PROGRAM = 127;

  @Parameters(index = "0", paramLabel = "FROM", description = "A path of this host, or NAME:PATH.")
  private String from;

  @Parameters(index = "1", paramLabel = "TO", description = "NAME:PATH, or a path of this host.")
  private String to;

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description = "The service of a Compose file (default: the only one).")
  private String service;

  @Option(
      names = "--machine",
      description =
          "Use a path on the machine's volume instead. That also works while no service runs.")
  private boolean outside;

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    boolean outward = IN_MACHINE.matcher(from).matches();
    Matcher remote = IN_MACHINE.matcher(outward ? from : to);
    if (!remote.matches() || (outward && IN_MACHINE.matcher(to).matches())) {
      throw VmftException.badInput(
          Program.named(
              "expected one NAME:PATH and one path of this host, as in: ./vmft cp shop:/data ./backup"));
    }
    if (outside && service != null) {
      throw VmftException.badInput("--machine cannot be combined with --service");
    }
    String path = remote.group(2);
    CopiedFiles source = outward ? null : source();
    Path target = outward ? target(path) : null;
    return new ServiceAccess(remote.group(1), service, outside, tls.machines(this::note))
        .with((route, chosen) -> {
          try {
            if (outward) {
              copyOut(route, List.of("machine", PROGRAM, "out", chosen, path), target);
            } else {
              run(
                  route,
                  List.of("machine", PROGRAM, "in", chosen, path, nameOf(from)),
                  out -> Transfer.pack(source, out),
                  OutputStream.nullOutputStream());
            }
            return ExitStatus.OK.code();
          } catch (IOException | InvalidPathException e) {
            String why =
                e instanceof IOException problem
                    ? FileProblem.of(problem)
                    : "a name is not valid here; set LC_ALL=C.UTF-8";
            throw new VmftException(
                Failure.FAILED,
                "cannot copy %s to %s: %s".formatted(from, to, Names.printable(why)),
                e);
          }
        });
  }

  /**
   * Returns the last name in a path, which is empty if the path stands for the content of a folder.
   */
  private static String nameOf(String path) {
    return path.replaceFirst("/+$", "").replaceFirst("(?s).*/", "").replaceFirst("^\\.\\.?$", "");
  }

  private CopiedFiles source() {
    if (Files.notExists(Path.of(from))) {
      throw VmftException.badInput("there is no file or folder %s", from);
    }
    return new CopiedFiles(Path.of(from), false, this::note);
  }

  private Path target(String remote) {
    Path target = Files.isDirectory(Path.of(to)) ? Path.of(to, nameOf(remote)) : Path.of(to);
    if (!Files.isDirectory(target) && !Files.isDirectory(target.toAbsolutePath().getParent())) {
      throw VmftException.badInput("there is no folder %s", target.toAbsolutePath().getParent());
    }
    return target;
  }

  /** Unpacks only a complete answer. */
  private void copyOut(GuestCommand.Route route, List<String> words, Path target)
      throws IOException, InterruptedException {
    Path archive =
        Files.createTempFile(
            Files.isDirectory(target) ? target : target.toAbsolutePath().getParent(),
            ".vmft-",
            ".tar");
    archive.toFile().deleteOnExit();
    try {
      try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(archive))) {
        run(route, words, nothing -> {}, out);
      }
      Transfer.unpack(archive, target, this::note);
    } finally {
      Files.deleteIfExists(archive);
    }
  }

  private static void run(
      GuestCommand.Route route, List<String> words, GuestCommand.Input input, OutputStream out)
      throws IOException, InterruptedException {
    try {
      GuestCommand.run(route, words, input, out);
    } catch (GuestCommand.Refused e) {
      throw e.status() == NO_SUCH_PROGRAM
          ? new IOException(
              Program.named("an earlier release has built its guest; repeat its ./vmft up first"),
              e)
          : e;
    }
  }
}
