package vmft.sim;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import vmft.replay.Output;
import vmft.replica.Input;
import vmft.store.StoreException;
import vmft.store.StoreFiles;

/**
 * A store's folder, of {@link FaultyFile}s that only grow. A power cut also cuts or garbles what
 * was not synced, and may undo the creation or deletion of any file whose name was not synced.
 */
public final class SimFiles implements StoreFiles {
  private static final int SECTOR_BYTES = 16;

  /**
   * The chance that a power cut loses a sector, and again that it garbles one. Some records stay
   * whole.
   */
  private static final int TORN_PERCENT = 8;

  private final class File {
    final FaultyFile disk = new FaultyFile(0, _ -> SECTOR_BYTES, random, () -> {});

    /** The end of what was appended. Zeros may be reserved behind it. */
    int length;

    /** That end, and the file's size, at the last sync. */
    int synced;

    int syncedSize;

    /** A record that is synced says that this much was synced before it. */
    int attested;

    int size() {
      return (int) disk.bytes();
    }

    byte[] cached() {
      ByteBuffer all = ByteBuffer.allocate(size());
      disk.read(0, all);
      return all.array();
    }

    /** Gives the file this content, also on the disk. */
    void replace(byte[] content, int end) {
      disk.replace(content);
      length = end;
      synced = end;
      syncedSize = content.length;
    }
  }

  private final SimRandom random;
  private final Runnable onAccess;
  private final BooleanSupplier full;
  private final StoreBug bug;
  private final NavigableMap<String, File> files = new TreeMap<>();
  private NavigableMap<String, File> durable = new TreeMap<>();

  /** Whether the simulation has changed something that was synced. */
  public boolean damaged;

  /** Runs after the next sync of new log, which fails; null if syncs succeed. */
  public Runnable onFailedSync;

  /**
   * @param onAccess precedes each change; it may cut the power
   */
  public SimFiles(SimRandom random, Runnable onAccess, BooleanSupplier full, StoreBug bug) {
    this.random = random;
    this.onAccess = onAccess;
    this.full = full;
    this.bug = bug;
  }

  @Override
  public List<String> names() {
    return List.copyOf(files.keySet());
  }

  @Override
  public long bytes(String name) {
    return files.get(name).size();
  }

  @Override
  public Input open(String name) {
    return inputOf(files.get(name).cached());
  }

  @Override
  public Input openUncached(String name) {
    return bug == StoreBug.LOG_READ_FROM_CACHE
        ? open(name)
        : inputOf(files.get(name).disk.copy(0, bytes(name)));
  }

  private static Input inputOf(byte[] content) {
    return new Input() {
      @Override
      public long bytes() {
        return content.length;
      }

      @Override
      public void read(long offset, byte[] into, int at, int length) {
        System.arraycopy(content, (int) offset, into, at, length);
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public Output create(String name) {
    onAccess.run();
    File file = new File();
    files.put(name, file);
    return new Output() {
      @Override
      public void append(byte[] bytes) {
        onAccess.run();
        int fits = full.getAsBoolean() ? random.below(bytes.length) : bytes.length;
        file.disk.growTo(file.length + fits);
        file.disk.write(file.length, ByteBuffer.wrap(bytes, 0, fits));
        file.length += fits;
        if (fits < bytes.length) {
          throw new StoreException("no space left");
        }
      }

      @Override
      public void reserve(int bytes) {
        onAccess.run();
        if (full.getAsBoolean()) {
          throw new StoreException("no space left");
        }
        file.disk.growTo(file.length + bytes);
      }

      @Override
      public void sync() {
        if (onFailedSync != null && name.endsWith(".log")) {
          failSync(file);
        }
        boolean skipped =
            bug
                == (name.endsWith(".log")
                    ? StoreBug.LOG_NOT_SYNCED
                    : StoreBug.CHECKPOINT_NOT_SYNCED);
        if (!skipped) {
          SimFiles.this.sync(file);
        }
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void sync(String name) {
    if (bug != StoreBug.RECOVERED_LOG_NOT_SYNCED) {
      sync(files.get(name));
    }
  }

  private void failSync(File file) {
    Runnable then = onFailedSync;
    onFailedSync = null;
    file.disk.losePages();
    then.run();
    throw new StoreException("input/output error");
  }

  private void sync(File file) {
    onAccess.run();
    file.disk.flush();
    file.syncedSize = file.size();
    if (file.synced < file.length) {
      file.attested = file.synced;
      file.synced = file.length;
    }
  }

  @Override
  public void syncNames() {
    onAccess.run();
    if (bug != StoreBug.NAMES_NOT_SYNCED) {
      durable = new TreeMap<>(files);
    }
  }

  @Override
  public void rename(String from, String to) {
    onAccess.run();
    if (!files.containsKey(from)) {
      throw new StoreException("no such file: " + from);
    }
    files.put(to, files.remove(from));
    syncNames();
  }

  @Override
  public void delete(String name) {
    onAccess.run();
    files.remove(name);
  }

  @Override
  public long freeBytes() {
    return Integer.MAX_VALUE;
  }

  // ---- faults ----------------------------------------------------------------------------------

  /** What a backup of the folder has. */
  public SimFiles copy() {
    return copy(onAccess, full);
  }

  /** Returns a copy of these files on the disk of another host. */
  public SimFiles copy(Runnable onAccess, BooleanSupplier full) {
    SimFiles copy = new SimFiles(random.fork(), onAccess, full, bug);
    files.forEach((name, file) -> {
      File same = copy.new File();
      same.replace(file.cached(), file.length);
      same.attested = file.attested;
      copy.files.put(name, same);
    });
    copy.durable = new TreeMap<>(copy.files);
    copy.damaged = damaged;
    return copy;
  }

  /** Returns whether a file was torn. */
  public boolean losePower() {
    NavigableMap<String, File> all = new TreeMap<>(durable);
    all.putAll(files);
    boolean torn = false;
    for (Map.Entry<String, File> named : all.entrySet()) {
      String name = named.getKey();
      if ((files.containsKey(name) && durable.containsKey(name)) || random.chance(50)) {
        torn |= tear(named.getValue());
        files.put(name, named.getValue());
      } else {
        files.remove(name);
      }
    }
    durable = new TreeMap<>(files);
    return torn;
  }

  private boolean tear(File file) {
    file.disk.losePower(TORN_PERCENT);
    int size = (int) random.between(file.syncedSize, file.size());
    int end = (int) random.between(file.synced, Math.min(file.length, size));
    byte[] content = Arrays.copyOf(file.disk.copy(0, end), size);
    for (int at = file.synced; at < end; at += SECTOR_BYTES) {
      if (random.chance(TORN_PERCENT)) {
        int bytes = Math.min(SECTOR_BYTES, end - at);
        System.arraycopy(random.bytes(bytes), 0, content, at, bytes);
      }
    }
    boolean torn = end > file.synced;
    file.replace(content, end);
    return torn;
  }

  /**
   * Flips a bit, or deletes a file. It spares the end of the log, where nothing can tell damage
   * from a torn write.
   */
  public void damage() {
    List<String> names = names().stream().filter(it -> files.get(it).length > 0).toList();
    if (names.isEmpty()) {
      return;
    }
    String name = names.get(random.below(names.size()));
    File file = files.get(name);
    boolean isLog = name.endsWith(".log");
    boolean isLast =
        isLog && files.tailMap(name, false).keySet().stream().noneMatch(it -> it.endsWith(".log"));
    int bytes = isLog ? file.attested : file.synced;
    if (!isLast && random.chance(20)) {
      files.remove(name);
      durable.remove(name);
      damaged = true;
    } else if (bytes > 0) {
      file.disk.flipBit(random.below(bytes));
      damaged = true;
    }
  }
}
