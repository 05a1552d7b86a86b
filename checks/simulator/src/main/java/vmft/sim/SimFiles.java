package vmft.sim;

import java.util.Arrays;
import java.util.BitSet;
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
 * A store's folder on a disk with a write cache. A power cut loses or tears what was not synced,
 * and may undo the creation or deletion of any file whose name was not synced. A sync that fails
 * leaves its data in the page cache, and no later sync writes it.
 */
public final class SimFiles implements StoreFiles {
  private static final int SECTOR_BYTES = 16;

  private static final class File {
    private byte[] content = new byte[0];
    private int length;
    private int synced;

    /**
     * The file's size now and at the last sync, including the zeros that are reserved after {@link
     * #length}.
     */
    private int size;

    private int syncedSize;

    /** A record that is synced says that this much was synced before it. */
    private int attested;

    /** The bytes that only the page cache has. The disk has zeros there. */
    private final BitSet lost = new BitSet();

    byte[] onDisk() {
      byte[] disk = Arrays.copyOf(content, size);
      lost.stream().forEach(at -> disk[at] = 0);
      return disk;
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
    return files.get(name).size;
  }

  @Override
  public Input open(String name) {
    return inputOf(Arrays.copyOf(files.get(name).content, files.get(name).size));
  }

  @Override
  public Input openUncached(String name) {
    return bug == StoreBug.LOG_READ_FROM_CACHE ? open(name) : inputOf(files.get(name).onDisk());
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
        if (file.length + fits > file.content.length) {
          file.content = Arrays.copyOf(file.content, 2 * (file.length + fits));
        }
        System.arraycopy(bytes, 0, file.content, file.length, fits);
        file.length += fits;
        file.size = Math.max(file.size, file.length);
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
        file.size = Math.max(file.size, file.length + bytes);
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
    file.lost.set((int) random.between(file.synced, file.length), file.length);
    then.run();
    throw new StoreException("input/output error");
  }

  private void sync(File file) {
    onAccess.run();
    file.syncedSize = file.size;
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
      File same = new File();
      same.content = file.content.clone();
      same.length = file.length;
      same.synced = file.length;
      same.size = file.size;
      same.syncedSize = file.size;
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
    file.content = file.onDisk();
    file.lost.clear();
    file.size = (int) random.between(file.syncedSize, file.size);
    file.length = (int) random.between(file.synced, Math.min(file.length, file.size));
    file.content = Arrays.copyOf(file.content, file.length);
    boolean torn = file.length > file.synced;
    for (int at = file.synced; at < file.length; at += SECTOR_BYTES) {
      int end = Math.min(file.length, at + SECTOR_BYTES);
      if (random.chance(15)) {
        byte[] instead = random.chance(50) ? new byte[end - at] : random.bytes(end - at);
        System.arraycopy(instead, 0, file.content, at, instead.length);
      }
    }
    file.synced = file.length;
    file.syncedSize = file.size;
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
      file.content[random.below(bytes)] ^= (byte) (1 << random.below(Byte.SIZE));
      damaged = true;
    }
  }
}
