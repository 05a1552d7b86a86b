package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import vmft.cli.disk.DriveStore;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.device.disk.Drive;
import vmft.nbd.BlockDigest;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ExportInfo;
import vmft.nbd.client.netty.NbdClient;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.wire.ChunkPayload.Extent;
import vmft.run.Disks;
import vmft.volume.CheckedImage;

/** Commands for disks outside the replicas. */
@Command(
    name = "disk",
    description = "Serve, inspect, verify, copy and synchronize disks that survive a failover.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {DiskServeCommand.class, DiskVerifyCommand.class})
final class DiskCommand extends Subcommand {
  private static final Duration INFO_TIMEOUT = TimeLimit.ofSeconds(5);
  private static final String DISK = "nbd://HOST:PORT/NAME or an image file.";

  private static final String SOURCE =
      "nbd://HOST:PORT/NAME, an image file, or the name of a machine with a volume.";

  @Override
  public Integer call() {
    throw new ParameterException(
        spec.commandLine(), "expected one of the commands " + spec.subcommands().keySet());
  }

  @Command(
      name = "info",
      description = "Show size, owner and features of a served disk.",
      mixinStandardHelpOptions = true)
  int info(
      @Parameters(paramLabel = "nbd://HOST:PORT/NAME", description = "The disk.") String disk,
      @Mixin DiskClientOptions options) {
    ClientSettings settings = options.settings().withOpenTimeout(INFO_TIMEOUT);
    try (BlockClient client =
        Disks.open(
            () -> NbdClient.open(NbdUri.parse(disk), Optional.empty(), settings, state -> {}))) {
      ExportInfo info = client.info();
      List<String> features = new ArrayList<>();
      features.add(info.readOnly() ? "read" : "read, write");
      features.add(info.canFlush() ? "flush" : "no flush (writes may be lost in a power failure)");
      features.addAll(info.canTrim() ? List.of("trim") : List.of());
      features.addAll(info.canZero() ? List.of("write-zeroes") : List.of());
      println("size         " + info.bytes() + " bytes");
      println("supports     " + String.join(", ", features));
      printf("requests     %d to %d bytes%n", info.minBlock(), info.maxRequest());
      if (!info.description().isBlank()) {
        println("description  " + info.description());
      }
      return ExitStatus.OK.code();
    }
  }

  @Command(
      name = "copy",
      description = {
        "Copy a disk.",
        "",
        "A disk served by vmft can be in use; the copy shows it as it was at the start."
            + " Of a machine with several disks, my.raw means my-scsi0.raw and so on."
      },
      mixinStandardHelpOptions = true,
      footer = {"", "Example:", "  vmft disk copy nbd://127.0.0.1:10809/disk backup.img --verify"})
  int copy(
      @Parameters(index = "0", paramLabel = "FROM", description = SOURCE) String from,
      @Parameters(
              index = "1",
              paramLabel = "TO",
              description =
                  DISK + " A file is replaced only when the copy is complete; it may be smaller.")
          String to,
      @Option(names = "--verify", description = "Compare both disks afterwards.") boolean verify,
      @Mixin DiskClientOptions options) {
    List<String> contexts = List.of(Extent.ALLOCATION);
    options.refuseCopyIntoMachine(from, to);
    if (to.matches("(?i).*\\.(qcow2|vmdk|vhdx|vdi)")) {
      note("WARNING: the copy is raw, whatever its name says; qemu-img converts it");
    }
    try (DiskClientOptions.Source opened = options.openSource(from, contexts)) {
      BlockStore source = opened.store();
      if (source instanceof CheckedImage volume && !volume.hadTable()) {
        note("this copy of the volume has no checksums, so damage to it would go unnoticed");
      }
      if (opened.drives().all().size() > 1) {
        copyEach(from, opened, to, verify);
      } else if (NbdUri.looksLikeOne(to) || !NewImage.isPossible(Path.of(to))) {
        try (BlockStore target = options.openTarget(to, contexts)) {
          requireSameSize(from, source, to, target.bytes());
          copy(from, source, target, verify, "%s is incomplete".formatted(to));
        }
      } else {
        // A disk only grows, so a larger file is the copy of another one.
        requireSameSize(from, source, to, Math.max(source.bytes(), Path.of(to).toFile().length()));
        String outcome = Files.exists(Path.of(to)) ? "%s is unchanged" : "%s was not created";
        try (NewImage target = Disks.open(() -> NewImage.create(Path.of(to), source.bytes()))) {
          copy(from, source, target.store(), verify, outcome.formatted(to));
          target.finish();
        }
      }
      return ExitStatus.OK.code();
    } catch (IOException e) {
      boolean ofMachine = !NbdUri.looksLikeOne(from) && Files.notExists(Path.of(from));
      String advice =
          ofMachine && String.valueOf(e.getMessage()).contains("EIO")
              ? Program.named("; the volume may be damaged, so type ./vmft disk verify ") + from
              : "";
      throw new VmftException(Failure.FAILED, e.getMessage() + advice, e);
    }
  }

  /** Gives each disk of a machine its own file. None gets its name before all are complete. */
  private void copyEach(String from, DiskClientOptions.Source volume, String to, boolean verify)
      throws IOException {
    if (NbdUri.looksLikeOne(to) || !NewImage.isPossible(Path.of(to))) {
      throw VmftException.badInput(
          "%s has several disks; expected the name of a file, such as %1$s.raw", from);
    }
    List<NewImage> images = new ArrayList<>();
    List<String> files = new ArrayList<>();
    try {
      for (Drive drive : volume.drives().all()) {
        String file = to.replaceFirst("(\\.\\w+)?$", "-" + drive.name() + "$1");
        BlockStore source = new DriveStore(volume.store(), drive);
        if (!NewImage.isPossible(Path.of(file))) {
          throw new IOException("%s is no file that can be replaced".formatted(file));
        }
        requireSameSize(
            from, source, file, Math.max(source.bytes(), Path.of(file).toFile().length()));
        images.add(Disks.open(() -> NewImage.create(Path.of(file), source.bytes())));
        copy(from, source, images.getLast().store(), verify, "no file has changed");
        files.add(file);
      }
      for (NewImage image : images) {
        image.finish();
      }
      println("The raw disks are " + String.join(", ", files));
    } finally {
      for (NewImage image : images) {
        image.close();
      }
    }
  }

  private static void requireSameSize(String from, BlockStore source, String to, long bytes)
      throws IOException {
    if (bytes != source.bytes()) {
      throw new IOException(
          "%s has %d bytes, but %s has %d; %s"
              .formatted(
                  to,
                  bytes,
                  from,
                  source.bytes(),
                  bytes < source.bytes()
                      ? "enlarge it, or copy to a new file"
                      : "it may hold another disk, so copy to a new file"));
    }
  }

  /**
   * Explains a failure whose cause is the end of the source's server.
   *
   * @param outcome what has become of the target
   */
  private static IOException explain(
      IOException failure, String from, BlockStore source, String outcome) {
    return source.stallReason().isEmpty()
        ? failure
        : new IOException(
            "the connection to %s has ended before all was read, and %s; repeat the command once %1$s runs"
                .formatted(from, outcome),
            failure);
  }

  private void copy(
      String from, BlockStore source, BlockStore target, boolean verify, String outcome)
      throws IOException {
    try (DiskProgress progress = DiskProgress.on(err())) {
      long start = System.nanoTime();
      DiskCopy.copy(source, target, progress);
      progress.close();
      double seconds = (System.nanoTime() - start) / 1e9;
      say(
          "copied %s in %.1f s (%.0f MB/s)",
          DiskProgress.size(source.bytes()), seconds, source.bytes() / 1e6 / seconds);
      if (verify) {
        verify(source, target, progress);
      }
    } catch (IOException e) {
      throw explain(e, from, source, outcome);
    }
  }

  private void verify(BlockStore source, BlockStore target, DiskProgress progress)
      throws IOException {
    String wanted = DiskCopy.digest(source, progress);
    String found = DiskCopy.digest(target, progress);
    progress.close();
    if (!wanted.equals(found)) {
      throw new IOException(
          "the copy differs from the original (digests %s and %s); did another program write to it?"
              .formatted(found, wanted));
    }
    say("verified: both disks have the digest %s", wanted);
  }

  @Command(
      name = "level",
      description = {
        "Make a disk equal to another by copying only the blocks that differ.",
        "",
        "Servers of vmft exchange digests instead of blocks. FROM can be in use if vmft serves it; TO"
            + " must not be. If an export was left incomplete, run the command again."
      },
      mixinStandardHelpOptions = true,
      footer = {
        "",
        "Example:",
        "  vmft disk level nbd://host-a:10809/disk nbd://host-b:10809/disk"
      })
  int level(
      @Parameters(index = "0", paramLabel = "FROM", description = SOURCE) String from,
      @Parameters(
              index = "1",
              paramLabel = "TO",
              description = DISK + " A file is replaced only when the copy is complete.")
          String to,
      @Mixin DiskClientOptions options) {
    try (BlockStore source = options.openSource(from, BlockDigest.CONTEXTS).store()) {
      if (NbdUri.looksLikeOne(to)
          || !Files.exists(Path.of(to))
          || !NewImage.isPossible(Path.of(to))) {
        try (BlockStore target = options.openTarget(to, BlockDigest.CONTEXTS)) {
          requireSameSize(from, source, to, target.bytes());
          level(from, source, target, "%s is incomplete".formatted(to));
        }
      } else {
        requireSameSize(from, source, to, Files.size(Path.of(to)));
        try (NewImage target = Disks.open(() -> NewImage.create(Path.of(to), source.bytes()))) {
          target.copyOld();
          level(from, source, target.store(), "%s is unchanged".formatted(to));
          target.finish();
        }
      }
      return ExitStatus.OK.code();
    } catch (IOException e) {
      throw new VmftException(Failure.FAILED, e.getMessage(), e);
    }
  }

  private void level(String from, BlockStore source, BlockStore target, String outcome)
      throws IOException {
    try (DiskProgress progress = DiskProgress.on(err())) {
      long start = System.nanoTime();
      long copied = DiskCopy.level(source, target, progress);
      progress.close();
      say(
          "compared %s and copied %s that differed, in %.1f s",
          DiskProgress.size(source.bytes()),
          DiskProgress.size(copied),
          (System.nanoTime() - start) / 1e9);
    } catch (IOException e) {
      throw explain(e, from, source, outcome);
    }
  }

  private void say(String format, Object... values) {
    println(String.format(Locale.ROOT, format, values));
  }
}
