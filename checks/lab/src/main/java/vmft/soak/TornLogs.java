package vmft.soak;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tears the log files of stores at a power cut. The lab loses a write that was not synced as a
 * whole. Real disks keep some of its sectors, and zeros or old data in the others.
 *
 * <p>The lab stops a host's processes before its disk, so a sync that has begun still completes. No
 * process has learned that, so such a sync is undone here.
 */
final class TornLogs {
  private static final int SECTOR = 512;
  private static final int TAIL_BYTES = 1 << 20;

  /** The number of fdatasync on x86-64 and on ARM64, as /proc shows it. */
  private static final Pattern SYNC =
      Pattern.compile("(?:75|83) 0x(\\p{XDigit}+) .*", Pattern.DOTALL);

  /** Begins each record, and precedes its checksum and the length of the file at the last sync. */
  private static final int MAGIC = 0xd56c6f67;

  /**
   * The end of a file, as the host's memory had it, without the zeros that are reserved behind it.
   *
   * @param syncing whether its sync had not returned
   */
  @SuppressWarnings("ArrayRecordComponent") // never changed
  private record Tail(Path file, long offset, byte[] bytes, boolean syncing) {
    /** The most that the process knew to be durable. */
    long known() {
      ByteBuffer all = ByteBuffer.wrap(bytes);
      for (int at = bytes.length - 2 * Long.BYTES; syncing && at >= 0; at--) {
        if (all.getInt(at) == MAGIC) {
          return all.getLong(at + Long.BYTES);
        }
      }
      return offset + bytes.length;
    }

    /** How far the file still has these bytes. */
    long kept() throws IOException {
      try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "r")) {
        byte[] found = new byte[(int) Math.max(0, Math.min(bytes.length, log.length() - offset))];
        log.seek(offset);
        log.readFully(found);
        int differs = Arrays.mismatch(bytes, found);
        return Math.min(log.length(), offset + (differs < 0 ? bytes.length : differs));
      }
    }
  }

  private final Random random;
  private final Map<Path, List<Tail>> tails = new HashMap<>();
  private int torn;
  private boolean hidesLosses;

  TornLogs(long seed) {
    random = new Random(seed);
  }

  /** Number of files that have lost something. */
  int torn() {
    return torn;
  }

  /**
   * Makes each log that loses its end look whole from now on: it is not torn, and loses its sync
   * marks. Otherwise a host that skips its syncs would refuse its store as damaged, and no client
   * would see the loss.
   */
  void hideLosses() {
    hidesLosses = true;
  }

  /** The host's processes stand still, and its disk is about to lose power. */
  void beforeCut(Path home) throws IOException {
    List<Tail> found = new ArrayList<>();
    Set<Path> syncing = filesBeingSynced();
    for (Path file : filesOfStores(home, ".log")) {
      try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "r")) {
        byte[] bytes = new byte[(int) Math.min(TAIL_BYTES, log.length())];
        log.seek(log.length() - bytes.length);
        log.readFully(bytes);
        int used = bytes.length;
        while (used > 0 && bytes[used - 1] == 0) {
          used--;
        }
        found.add(
            new Tail(
                file,
                log.length() - bytes.length,
                Arrays.copyOf(bytes, used),
                syncing.contains(file)));
      }
    }
    tails.put(home, found);
  }

  private static List<Path> filesOfStores(Path home, String suffix) throws IOException {
    String pattern = ".*/store-\\w+/.*" + Pattern.quote(suffix);
    try (Stream<Path> files = Files.walk(home)) {
      return files.filter(it -> it.toString().matches(pattern)).toList();
    }
  }

  private static Set<Path> filesBeingSynced() {
    Set<Path> files = new HashSet<>();
    for (ProcessHandle process : ProcessHandle.allProcesses().toList()) {
      Path folder = Path.of("/proc", Long.toString(process.pid()));
      try (DirectoryStream<Path> threads = Files.newDirectoryStream(folder.resolve("task"))) {
        for (Path thread : threads) {
          if (Files.readString(thread.resolve("comm")).startsWith("store-log")) {
            Matcher call = SYNC.matcher(Files.readString(thread.resolve("syscall")));
            if (call.matches()) {
              files.add(
                  Files.readSymbolicLink(
                      folder.resolve("fd/" + Integer.parseInt(call.group(1), 16))));
            }
          }
        }
      } catch (IOException | DirectoryIteratorException e) {
        // that process has ended, so it is none of the stopped ones
      }
    }
    return files;
  }

  /** The disk is mounted again. Only what was not known to be durable is changed. */
  void afterBoot(Path home) throws IOException {
    if (hidesLosses) {
      for (Path mark : filesOfStores(home, "-synced")) {
        Files.delete(mark);
      }
      return;
    }
    for (Tail tail : tails.getOrDefault(home, List.of())) {
      long kept = Files.exists(tail.file) ? Math.min(tail.kept(), tail.known()) : Long.MAX_VALUE;
      if (kept < tail.offset + tail.bytes.length) {
        torn++;
        tear(tail, Math.max(kept, tail.offset));
      }
    }
  }

  private void tear(Tail tail, long from) throws IOException {
    long end = from + 1 + random.nextInt((int) (tail.offset + tail.bytes.length - from));
    try (RandomAccessFile log = new RandomAccessFile(tail.file.toFile(), "rw")) {
      long length = log.length();
      log.setLength(from);
      log.setLength(Math.max(from, length));
      log.seek(from);
      for (long at = from; at < end; at = log.getFilePointer()) {
        int start = (int) (at - tail.offset);
        int count = (int) Math.min(end - at, SECTOR - at % SECTOR);
        byte[] sector = Arrays.copyOfRange(tail.bytes, start, start + count);
        switch (random.nextInt(6)) {
          case 0 -> Arrays.fill(sector, (byte) 0);
          case 1 -> random.nextBytes(sector);
          default -> {}
        }
        log.write(sector);
      }
      log.getFD().sync();
    }
  }
}
