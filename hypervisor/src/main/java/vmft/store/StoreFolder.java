package vmft.store;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.UncachedFile;
import vmft.store.linux.FileCache;
import vmft.trace.TraceException;

/** The files of a store on the host's disk. Only this user can read them. */
public record StoreFolder(Path path) implements StoreFiles {
  private static final int PAGE_BYTES = 4096;

  @FunctionalInterface
  private interface Access<T> {
    T run() throws IOException;
  }

  @FunctionalInterface
  private interface Change {
    void run() throws IOException;
  }

  private static <T> T get(String what, Access<T> access) {
    try {
      return access.run();
    } catch (IOException e) {
      throw new StoreException("cannot %s: %s".formatted(what, TraceException.reason(e)), e);
    }
  }

  private static void run(String what, Change change) {
    var _ =
        get(
            what,
            () -> {
              change.run();
              return true;
            });
  }

  @Override
  public List<String> names() {
    return get(
        "list its files",
        () -> {
          try (Stream<Path> files = Files.list(path)) {
            return files
                .filter(Files::isRegularFile)
                .map(it -> it.getFileName().toString())
                .toList();
          } catch (NoSuchFileException e) {
            return List.of();
          }
        });
  }

  @Override
  public long bytes(String name) {
    return path.resolve(name).toFile().length();
  }

  @Override
  public Input open(String name) {
    FileChannel file = get("read " + name, () -> FileChannel.open(path.resolve(name)));
    return new OpenFile(
        name,
        get("read " + name, file::size),
        (offset, into) -> {
          while (into.hasRemaining() && file.read(into, offset + into.position()) >= 0) {}
        },
        file);
  }

  @Override
  public Input openUncached(String name) {
    Path named = path.resolve(name);
    UncachedFile file = get("read " + name, () -> UncachedFile.open(named, FileCache.of(named)));
    return new OpenFile(name, get("read " + name, file::bytes), file::read, file);
  }

  @FunctionalInterface
  private interface Source {
    /** Fills a buffer from its start, as far as the file reaches. */
    void read(long offset, ByteBuffer into) throws IOException;
  }

  private record OpenFile(String name, long bytes, Source source, Closeable file) implements Input {
    @Override
    public void read(long offset, byte[] into, int at, int length) {
      ByteBuffer rest = ByteBuffer.wrap(into, at, length).slice();
      run("read " + name, () -> source.read(offset, rest));
      if (rest.hasRemaining()) {
        throw StoreException.damaged(name, "it is cut off");
      }
    }

    @Override
    public void close() {
      run("read " + name, file::close);
    }
  }

  @Override
  public Output create(String name) {
    String what = "write " + name;
    run(what, () -> DurableFile.createFolders(path, DurableFile.PRIVATE_FOLDER));
    Set<StandardOpenOption> anew = Set.of(CREATE, TRUNCATE_EXISTING, WRITE);
    FileChannel file =
        get(what, () -> FileChannel.open(path.resolve(name), anew, DurableFile.PRIVATE));
    return new Output() {
      @Override
      public void append(byte[] bytes) {
        ByteBuffer rest = ByteBuffer.wrap(bytes);
        while (rest.hasRemaining()) {
          run(what, () -> file.write(rest));
        }
      }

      @Override
      public void reserve(int bytes) {
        // After one large write, Linux would cache them in one piece, and handle it all in each
        // sync.
        long end = get(what, file::position) + bytes;
        for (long next = end - bytes; next < end; ) {
          long at = next;
          int length = (int) Math.min(end - at, PAGE_BYTES - at % PAGE_BYTES);
          next += get(what, () -> file.write(ByteBuffer.allocate(length), at));
        }
      }

      @Override
      public void sync() {
        run(what, () -> file.force(false));
      }

      @Override
      public void close() {
        run(what, file::close);
      }
    };
  }

  @Override
  public void sync(String name) {
    run("sync " + name, () -> DurableFile.adopt(path.resolve(name)));
  }

  @Override
  public void passed(String name, long bytes) {
    FileCache.forget(path.resolve(name), 0, bytes);
  }

  @Override
  public void syncNames() {
    run("sync its folder", () -> DurableFile.syncName(path.resolve("any")));
  }

  @Override
  public void rename(String from, String to) {
    run("write " + to, () -> DurableFile.rename(path.resolve(from), path.resolve(to)));
  }

  @Override
  public void delete(String name) {
    run("delete " + name, () -> Files.deleteIfExists(path.resolve(name)));
  }

  @Override
  public long freeBytes() {
    return path.toFile().getUsableSpace();
  }
}
