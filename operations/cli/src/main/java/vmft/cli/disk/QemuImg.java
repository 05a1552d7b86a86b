package vmft.cli.disk;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.core.Failure;
import vmft.core.Subprocess;
import vmft.core.Subprocess.Outcome;
import vmft.core.VmftException;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.Drive;
import vmft.host.volume.Reserve;
import vmft.json.Json;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.RemoteStore;

/**
 * A {@link ForeignDisk} with its backing files, as QEMU's tools read it. They are told each file
 * and its format, so they guess none.
 *
 * @param bytes its size for a guest
 * @param options in QEMU's syntax for block devices
 * @param isInUse whether another program writes to it, such as the old hypervisor
 */
record QemuImg(ForeignDisk disk, long bytes, Map<String, Object> options, boolean isInUse) {
  private static final int MAX_BACKING_FILES = 32;
  private static final long MAX_BYTES = 16L << 40;

  /** How long qemu-img may read the tables of an image. */
  private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(2);

  /** How long it may copy. No shorter limit suits all disks, and a copy shows its progress. */
  private static final Duration COPY_TIMEOUT = Duration.ofDays(7);

  private static final String MAX_MEMORY = "--as=" + (3L << 30);

  // Exit codes
  private static final List<Integer> CORRUPT = List.of(1, 2); // the check of a VMDK has the first

  /** The exit code after Ctrl-C, which reaches the program, too. */
  private static final int INTERRUPTED = 128 + 2;

  private static final int NOT_FOUND = 127;

  private static final Pattern PROGRESS = Pattern.compile(" *\\(([0-9.]+)/100%\\)");

  private record Info(
      @JsonProperty("virtual-size") long bytes,
      @JsonProperty("backing-filename") String backingFile,
      @JsonProperty("backing-filename-format") String backingFormat,
      @JsonProperty("dirty-flag") Boolean isDirty) {}

  /**
   * @throws VmftException with one line if the disk is refused
   */
  static QemuImg open(ForeignDisk disk) throws IOException, InterruptedException {
    QemuImg chain = open(disk, MAX_BACKING_FILES);
    if (chain.bytes <= 0 || chain.bytes > MAX_BYTES) {
      throw disk.refusal("expected a disk of up to 16 TiB, found %d bytes".formatted(chain.bytes));
    }
    return chain;
  }

  private static QemuImg open(ForeignDisk disk, int filesLeft)
      throws IOException, InterruptedException {
    disk.requireConfined();
    Map<String, Object> options = new LinkedHashMap<>();
    options.put("driver", disk.format());
    Map<String, Object> file = file(disk.file());
    options.put("file", disk.slice().map(it -> slice(file, it)).orElse(file));
    if (disk.format().equals("qcow2") || disk.format().equals("vmdk")) {
      options.put("backing", "");
    }
    Outcome answer = run(CHECK_TIMEOUT, _ -> true, "info", "--output=json", name(options));
    boolean isInUse = answer.text().contains("Is another process using");
    if (isInUse) {
      options.put("force-share", true);
      answer = run(CHECK_TIMEOUT, _ -> true, "info", "--output=json", name(options));
    }
    Stream<String> lines = requireSuccess(disk, answer).text().lines();
    Info info =
        Json.read(String.join("", lines.dropWhile(it -> !it.equals("{")).toList()), Info.class)
            .orElseThrow(() -> disk.refusal("qemu-img cannot describe it"));
    // The counts of references in a dirty image are only late, and reading needs none.
    if (!isInUse
        && !Boolean.TRUE.equals(info.isDirty)
        && CORRUPT.contains(run(CHECK_TIMEOUT, _ -> false, "check", name(options)).exitCode())) {
      throw disk.refusal(
          "it is cut short or damaged; copy it again, or see: qemu-img check " + disk.file());
    }
    if (info.backingFile != null) {
      if (filesLeft == 0) {
        throw disk.refusal(
            "expected at most %d backing files, found more or a circle"
                .formatted(MAX_BACKING_FILES));
      }
      Path next = disk.backingFile(info.backingFile);
      ForeignDisk backing =
          info.backingFormat == null
              ? ForeignDisk.of(next)
              : new ForeignDisk(next, info.backingFormat);
      QemuImg below = open(backing, filesLeft - 1);
      options.put("backing", below.options);
      isInUse |= below.isInUse;
    }
    return new QemuImg(disk, info.bytes, options, isInUse);
  }

  private static Map<String, Object> file(Path path) {
    String driver = path.toFile().isFile() ? "file" : "host_device";
    return Map.of("driver", driver, "filename", path.toAbsolutePath().toString());
  }

  private static Map<String, Object> slice(Map<String, Object> file, Drive.Range range) {
    long bytes = Math.ceilDiv(range.bytes(), DiskConfig.SECTOR_BYTES) * DiskConfig.SECTOR_BYTES;
    return Map.of("driver", ForeignDisk.RAW, "offset", range.start(), "size", bytes, "file", file);
  }

  private static String name(Map<String, Object> options) {
    return "json:" + Json.line(options);
  }

  /**
   * Copies the disk into a file that has only zeros there. It stays sparse.
   *
   * @param progress gets the bytes that are done
   */
  void copyTo(Path target, long offset, LongConsumer progress)
      throws IOException, InterruptedException {
    Subprocess.Listener shows =
        line -> {
          Reserve.require(target.getParent(), 0);
          Matcher share = PROGRESS.matcher(line);
          if (share.matches()) {
            progress.accept((long) (Double.parseDouble(share.group(1)) / 100 * bytes));
          }
          return !share.matches();
        };
    String to = name(slice(file(target), new Drive.Range(offset, bytes)));
    String[] convert = {
      "convert", "-p", "-t", "writeback", "-n", "--target-is-zero", "-O", "raw", name(options), to
    };
    requireSuccess(disk, run(COPY_TIMEOUT, shows, convert));
  }

  /**
   * Opens the disk without a copy. It never changes: what is written goes to a file without a name.
   *
   * @param scratch the folder for that file
   */
  BlockStore overlay(Path scratch) throws IOException {
    Path socket = Files.createTempDirectory("vmft-disk").resolve("socket");
    ProcessBuilder builder =
        confined("qemu-nbd", "--snapshot", "--socket=" + socket, name(options));
    builder.environment().put("TMPDIR", scratch.toString());
    Process server = builder.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    try {
      ClientSettings settings = ClientSettings.defaults().withOpenTimeout(CHECK_TIMEOUT);
      RemoteStore store = RemoteStore.open(NbdUri.ofSocketFile(socket), false, settings, _ -> {});
      // The server ends with its client, and the client would wait for a new server.
      var _ = server.onExit().thenRun(store::close);
      return store;
    } catch (IOException e) {
      server.destroyForcibly();
      throw e;
    } finally {
      Files.deleteIfExists(socket);
      Files.delete(socket.getParent());
    }
  }

  private static Outcome run(Duration limit, Subprocess.Listener listener, String... arguments)
      throws IOException, InterruptedException {
    Outcome outcome = new Subprocess(confined("qemu-img", arguments)).within(limit).run(listener);
    if (outcome.exitCode() == INTERRUPTED) {
      throw new InterruptedException();
    }
    return outcome;
  }

  /** Returns a process with little memory, which ends with the thread that starts it. */
  private static ProcessBuilder confined(String program, String... arguments) {
    List<String> command =
        new ArrayList<>(List.of("setpriv", "--pdeathsig", "KILL", "prlimit", MAX_MEMORY, program));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command).redirectErrorStream(true);
  }

  private static Outcome requireSuccess(ForeignDisk disk, Outcome run) {
    if (run.exitCode() == NOT_FOUND) {
      throw new VmftException(
          Failure.MISSING, "a disk as the guest needs qemu-img; install the package qemu-utils");
    } else if (run.exitCode() == Subprocess.KILLED) {
      throw disk.refusal(
          "qemu-img needs too much time or memory for it; see: qemu-img check " + disk.file());
    } else if (run.exitCode() != 0 && run.text().contains("\" lock")) {
      throw disk.refusal("it is in use; shut its virtual machine down first");
    } else if (run.exitCode() != 0) {
      throw disk.refusal(
          "cannot copy it: " + run.lastLine().replaceFirst("^qemu-img: (.*'json:.*}': )?", ""));
    }
    return run;
  }
}
