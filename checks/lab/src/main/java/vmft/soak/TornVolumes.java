package vmft.soak;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Tears the files of volumes at a power cut. The lab loses all that was not synced. Real disks keep
 * some of those sectors, in any order.
 */
final class TornVolumes {
  private static final int SECTOR = 512;

  private final Random random;

  /** The content that each host's page cache had of each file, by the host's home folder. */
  private final Map<Path, Map<Path, byte[]>> cached = new HashMap<>();

  private long kept;
  private long lost;

  TornVolumes(long seed) {
    random = new Random(seed);
  }

  /** Returns a line for the proof with the numbers of unsynced sectors that were kept and lost. */
  String figures() {
    return "%,d unsynced sectors were kept, and %,d lost".formatted(kept, lost);
  }

  /** The host's processes stand still, and its disk is about to lose power. */
  void beforeCut(Path home) throws IOException {
    Map<Path, byte[]> contents = new HashMap<>();
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file :
          files
              .filter(it -> it.toString().matches(".*/copy-\\w+/(disk\\.img|checksums)"))
              .toList()) {
        contents.put(file, Files.readAllBytes(file));
      }
    }
    cached.put(home, contents);
  }

  /** The disk is mounted again. */
  void afterBoot(Path home) throws IOException {
    for (Map.Entry<Path, byte[]> file : cached.getOrDefault(home, Map.of()).entrySet()) {
      if (Files.exists(file.getKey())) {
        tear(file.getKey(), file.getValue());
      }
    }
    cached.remove(home);
  }

  private void tear(Path path, byte[] unsynced) throws IOException {
    byte[] synced = Files.readAllBytes(path);
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      for (int at = 0; at + SECTOR <= Math.min(synced.length, unsynced.length); at += SECTOR) {
        if (Arrays.equals(synced, at, at + SECTOR, unsynced, at, at + SECTOR)) {
          continue;
        }
        if (random.nextBoolean()) {
          file.seek(at);
          file.write(unsynced, at, SECTOR);
          kept++;
        } else {
          lost++;
        }
      }
      file.getFD().sync();
    }
  }
}
