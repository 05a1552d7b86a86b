package vmft.demo.hosts;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Tears the log files of stores at a power cut. ext4 loses an append that was not synced as a
 * whole. Other file systems keep some of its sectors, and zeros or old data in the others.
 */
final class TornLogs {
  private static final int SECTOR = 512;
  private static final int TAIL_BYTES = 1 << 20;

  /** The end of a file, as the host's memory had it. */
  @SuppressWarnings("ArrayRecordComponent") // never changed
  private record Tail(Path file, long offset, byte[] bytes) {}

  private final Random random;
  private final Map<Path, List<Tail>> tails = new HashMap<>();
  private int torn;

  TornLogs(long seed) {
    random = new Random(seed);
  }

  /** Number of files that have lost something. */
  int torn() {
    return torn;
  }

  /** The host's processes stand still, and its disk is about to lose power. */
  void beforeCut(Path home) throws IOException {
    List<Tail> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file :
          files.filter(it -> it.toString().matches(".*/store-\\w+/.*\\.log")).toList()) {
        try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "r")) {
          byte[] bytes = new byte[(int) Math.min(TAIL_BYTES, log.length())];
          log.seek(log.length() - bytes.length);
          log.readFully(bytes);
          found.add(new Tail(file, log.length() - bytes.length, bytes));
        }
      }
    }
    tails.put(home, found);
  }

  /** The disk is mounted again. Only what it has lost is changed. */
  void afterBoot(Path home) throws IOException {
    for (Tail tail : tails.getOrDefault(home, List.of())) {
      long kept = tail.file.toFile().length();
      if (Files.exists(tail.file) && kept < tail.offset + tail.bytes.length) {
        torn++;
        tear(tail, Math.max(kept, tail.offset));
      }
    }
  }

  private void tear(Tail tail, long from) throws IOException {
    long end = from + 1 + random.nextInt((int) (tail.offset + tail.bytes.length - from));
    try (RandomAccessFile log = new RandomAccessFile(tail.file.toFile(), "rw")) {
      log.seek(from);
      for (long at = from; at < end; at = log.getFilePointer()) {
        int start = (int) (at - tail.offset);
        int length = (int) Math.min(end - at, SECTOR - at % SECTOR);
        byte[] sector = Arrays.copyOfRange(tail.bytes, start, start + length);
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
