package vmft.run;

import static vmft.host.records.Room.RESERVE_BYTES;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.FileDigest;
import vmft.core.Sha256;
import vmft.core.UncachedFile;
import vmft.core.UserFolders;
import vmft.store.linux.FileCache;

/**
 * Guest files from other hosts, named by their SHA-256. Several processes can use it at a time.
 *
 * @param freeBytes measures the free space in the folder
 */
public record GuestCache(Path folder, long maxBytes, LongSupplier freeBytes) {
  /** Room for the images of a few dozen guests. */
  static final long MAX_BYTES = 8L << 30;

  /** A process that still writes such a file has touched it recently. */
  private static final long ABANDONED_MILLIS = TimeUnit.HOURS.toMillis(1);

  public GuestCache(Path folder, long maxBytes) {
    this(folder, maxBytes, folder.toFile()::getUsableSpace);
  }

  public static GuestCache ofUser(Map<String, String> environment) {
    return new GuestCache(UserFolders.cache(environment).resolve("guests"), MAX_BYTES);
  }

  /**
   * Finds a file in the cache, or else adds it.
   *
   * @throws IOException with one line if the file does not fit, or if the source fails or writes
   *     something else
   */
  public Path get(GuestFile wanted, DurableFile.Content source) throws IOException {
    Path cached = folder.resolve(wanted.sha256());
    boolean permanent = maxBytes == Long.MAX_VALUE;
    // A machine's own files must survive a power cut, so a copy in the page cache is not enough.
    if ((!permanent || UncachedFile.matchesCache(cached, FileCache.of(cached)))
        && wanted.equalsContentOf(cached)) {
      if (!permanent) { // else nothing is pruned by age
        Files.setLastModifiedTime(cached, FileTime.fromMillis(System.currentTimeMillis()));
      }
      return cached;
    }
    DurableFile.createFolders(folder);
    requireRoom(wanted, wanted.minBytes());
    DurableFile.replace(cached, file -> copy(wanted, source, file), DurableFile.FROZEN);
    return cached;
  }

  /**
   * Adds a file of this host. One that cannot change is not copied, if its file system allows that.
   *
   * @param original has the wanted content
   */
  public Path add(GuestFile wanted, Path original) throws IOException {
    Path cached = folder.resolve(wanted.sha256());
    if (FileDigest.isFrozen(original) && Files.notExists(cached)) {
      DurableFile.createFolders(folder);
      var _ = DurableFile.tryLink(original, cached); // a copy must check its room first
    }
    return get(wanted, copy -> Files.copy(original, copy));
  }

  private void copy(GuestFile wanted, DurableFile.Content source, OutputStream file)
      throws IOException {
    MessageDigest sha = Sha256.create();
    source.writeTo(
        new DigestOutputStream(file, sha) {
          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            requireRoom(wanted, length); // only the size of a disk is known in advance
            super.write(bytes, offset, length);
          }
        });
    String found = HexFormat.of().formatHex(sha.digest());
    if (!found.equals(wanted.sha256())) {
      throw new IOException(
          "%s has changed since the guest started: expected sha256 %s, found %s"
              .formatted(wanted.path(), wanted.sha256(), found));
    }
  }

  private void requireRoom(GuestFile wanted, long bytes) throws IOException {
    long free = freeBytes.getAsLong();
    if (free - RESERVE_BYTES < bytes) {
      throw new IOException(
          ("%s does not fit into %s: expected at least %d MiB free, found %d MiB; make room, or set"
                  + " XDG_CACHE_HOME and XDG_DATA_HOME to a larger file system")
              .formatted(
                  wanted.path(), folder, ((bytes + RESERVE_BYTES - 1) >> 20) + 1, free >> 20));
    }
  }

  private record Entry(Path path, long bytes, long usedMillis) {
    static Entry of(Path path) {
      return new Entry(path, path.toFile().length(), path.toFile().lastModified());
    }

    boolean isAbandoned() {
      return path.toString().endsWith(DurableFile.UNFINISHED)
          && usedMillis < System.currentTimeMillis() - ABANDONED_MILLIS;
    }
  }

  /**
   * Deletes the least recently used files while the cache is too large. Running replicas keep their
   * files open, so deleting them is safe.
   */
  public void prune(Set<Path> keep) throws IOException {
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
      boolean isInUse =
          entry.path.toString().endsWith(DurableFile.UNFINISHED) && !entry.isAbandoned();
      if (!isInUse && (bytes > maxBytes || entry.isAbandoned())) {
        Files.deleteIfExists(entry.path);
      }
    }
  }
}
