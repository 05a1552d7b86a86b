package vmft.run;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.core.Sha256;
import vmft.core.UserFolders;

/** Guest files from other hosts, named by their SHA-256. Several processes can use it at a time. */
record GuestCache(Path folder, long maxBytes) {
  /** Room for the images of some dozens of guests. */
  static final long MAX_BYTES = 8L << 30;

  private static final String UNFINISHED = ".unfinished";

  /** A process that still writes such a file has touched it recently. */
  private static final long ABANDONED_MILLIS = TimeUnit.HOURS.toMillis(1);

  static GuestCache ofUser(Map<String, String> environment) {
    return new GuestCache(UserFolders.cache(environment).resolve("guests"), MAX_BYTES);
  }

  /** Writes a file's content. */
  @FunctionalInterface
  interface Source {
    void writeTo(OutputStream file) throws IOException;
  }

  /**
   * Finds a file in the cache, or else adds it.
   *
   * @throws IOException with one line if the source fails or writes something else
   */
  Path get(GuestFile wanted, Source source) throws IOException {
    Path cached = folder.resolve(wanted.sha256());
    if (wanted.equalsContentOf(cached)) {
      Files.setLastModifiedTime(cached, FileTime.fromMillis(System.currentTimeMillis()));
      return cached;
    }
    Files.createDirectories(folder);
    Path unfinished = Files.createTempFile(folder, wanted.sha256(), UNFINISHED);
    try {
      MessageDigest sha = Sha256.create();
      try (OutputStream file = new DigestOutputStream(Files.newOutputStream(unfinished), sha)) {
        source.writeTo(file);
      }
      String found = HexFormat.of().formatHex(sha.digest());
      if (!found.equals(wanted.sha256())) {
        throw new IOException(
            "%s has changed since the guest started: expected sha256 %s, found %s"
                .formatted(wanted.path(), wanted.sha256(), found));
      }
      return Files.move(unfinished, cached, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }

  private record Entry(Path path, long bytes, long usedMillis) {
    static Entry of(Path path) {
      return new Entry(path, path.toFile().length(), path.toFile().lastModified());
    }

    boolean isAbandoned() {
      return path.toString().endsWith(UNFINISHED)
          && usedMillis < System.currentTimeMillis() - ABANDONED_MILLIS;
    }
  }

  /**
   * Deletes what has not been used for longest while the cache is too large. A replica that runs
   * has its files open and needs no names.
   */
  void prune(Set<Path> keep) throws IOException {
    if (!Files.isDirectory(folder)) {
      return;
    }
    List<Entry> entries;
    try (Stream<Path> files = Files.list(folder)) {
      entries =
          files
              .filter(path -> !keep.contains(path))
              .map(Entry::of)
              .sorted(Comparator.comparingLong(Entry::usedMillis).reversed())
              .toList();
    }
    long bytes = keep.stream().mapToLong(path -> path.toFile().length()).sum();
    for (Entry entry : entries) {
      bytes += entry.bytes;
      boolean isInUse = entry.path.toString().endsWith(UNFINISHED) && !entry.isAbandoned();
      if (!isInUse && (bytes > maxBytes || entry.isAbandoned())) {
        Files.deleteIfExists(entry.path);
      }
    }
  }
}
