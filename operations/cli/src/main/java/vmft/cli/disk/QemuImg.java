package vmft.cli.disk;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.volume.Reserve;
import vmft.json.Json;
import vmft.nbd.store.DiskCopy;

/**
 * Makes a raw copy of a {@link ForeignDisk}. qemu-img is told each file and its format, so it
 * guesses none.
 */
public final class QemuImg {
  private static final int MAX_BACKING_FILES = 32;
  private static final long MAX_BYTES = 16L << 40;

  /** How long qemu-img may read the tables of an image. */
  private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(2);

  /** How long it may copy. No shorter limit suits all disks, and a copy shows its progress. */
  private static final Duration COPY_TIMEOUT = Duration.ofDays(7);

  private static final String MAX_MEMORY = "--as=" + (3L << 30);

  // Exit codes
  private static final int CORRUPT = 2;
  private static final int NOT_FOUND = 127;

  private static final Pattern PROGRESS = Pattern.compile(" *\\(([0-9.]+)/100%\\)");

  private record Info(
      @JsonProperty("virtual-size") long bytes,
      @JsonProperty("backing-filename") String backingFile,
      @JsonProperty("backing-filename-format") String backingFormat) {}

  /** A disk in QEMU's syntax for block devices, with its backing files. */
  private record Chain(long bytes, Map<String, Object> options) {}

  private QemuImg() {}

  /**
   * @param target an empty file. It stays sparse
   * @throws VmftException with one line if the disk is refused
   */
  public static void copy(Path source, Path target, DiskCopy.Progress progress)
      throws IOException, InterruptedException {
    ForeignDisk disk = ForeignDisk.of(source);
    Chain chain = chainOf(disk, MAX_BACKING_FILES);
    if (chain.bytes <= 0 || chain.bytes > MAX_BYTES) {
      throw disk.refusal("expected a disk of up to 16 TiB, found %d bytes".formatted(chain.bytes));
    }
    LimitedProgram.Listener shows =
        line -> {
          Reserve.require(target.getParent(), 0);
          Matcher share = PROGRESS.matcher(line);
          if (share.matches()) {
            progress.at(
                (long) (Double.parseDouble(share.group(1)) / 100 * chain.bytes), chain.bytes, "");
          }
          return !share.matches();
        };
    String from = "json:" + Json.line(chain.options);
    requireSuccess(
        disk,
        run(
            COPY_TIMEOUT,
            shows,
            "convert",
            "-p",
            "-t",
            "writeback",
            "-O",
            "raw",
            from,
            target.toString()));
  }

  private static Chain chainOf(ForeignDisk disk, int filesLeft)
      throws IOException, InterruptedException {
    disk.requireConfined();
    Map<String, Object> options = new LinkedHashMap<>();
    options.put("driver", disk.format());
    String driver = disk.file().toFile().isFile() ? "file" : "host_device";
    options.put(
        "file", Map.of("driver", driver, "filename", disk.file().toAbsolutePath().toString()));
    if (disk.format().equals("qcow2") || disk.format().equals("vmdk")) {
      options.put("backing", "");
    }
    String alone = "json:" + Json.line(options);
    LimitedProgram answer =
        requireSuccess(disk, run(CHECK_TIMEOUT, line -> true, "info", "--output=json", alone));
    Info info =
        Json.read(
                String.join("", answer.lines().stream().dropWhile(it -> !it.equals("{")).toList()),
                Info.class)
            .orElseThrow(() -> disk.refusal("qemu-img cannot describe it"));
    if (run(CHECK_TIMEOUT, line -> false, "check", alone).exitCode() == CORRUPT) {
      throw disk.refusal(
          "it is cut short or damaged; copy it again, or see: qemu-img check " + disk.file());
    }
    if (info.backingFile != null) {
      if (filesLeft == 0) {
        throw disk.refusal(
            "expected at most %d backing files, found more or a circle"
                .formatted(MAX_BACKING_FILES));
      }
      Path next = disk.neighbour(info.backingFile);
      ForeignDisk backing =
          info.backingFormat == null
              ? ForeignDisk.of(next)
              : new ForeignDisk(next, info.backingFormat);
      options.put("backing", chainOf(backing, filesLeft - 1).options);
    }
    return new Chain(info.bytes, options);
  }

  private static LimitedProgram run(
      Duration limit, LimitedProgram.Listener listener, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("prlimit", MAX_MEMORY, "qemu-img"));
    command.addAll(List.of(arguments));
    return LimitedProgram.run(command, limit, listener);
  }

  private static LimitedProgram requireSuccess(ForeignDisk disk, LimitedProgram run) {
    if (run.exitCode() == NOT_FOUND) {
      throw new VmftException(
          Failure.MISSING, "a disk as the guest needs qemu-img; install the package qemu-utils");
    } else if (run.exitCode() == LimitedProgram.KILLED) {
      throw disk.refusal(
          "qemu-img needs too much time or memory for it; see: qemu-img check " + disk.file());
    } else if (run.exitCode() != 0 && String.join("", run.lines()).contains("\" lock")) {
      throw disk.refusal("it is in use; shut its virtual machine down first");
    } else if (run.exitCode() != 0) {
      throw disk.refusal(
          "cannot copy it: " + run.lastLine().replaceFirst("^qemu-img: (.*'json:.*}': )?", ""));
    }
    return run;
  }
}
