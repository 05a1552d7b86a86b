package vmft.host.files;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.core.DurableFile;
import vmft.core.Sha256;
import vmft.core.UncachedFile;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Finding.Kind;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.volume.Pace;
import vmft.host.volume.ScrubMark;
import vmft.run.GuestFile;
import vmft.store.Catalog;
import vmft.store.SnapshotFile;
import vmft.store.StoreFolder;
import vmft.store.linux.FileCache;

/**
 * Scrubs the files of a machine that never change: those of its guest, and its saved memory. It
 * reads them past the page cache. Each has its own checksums, and another host's copy replaces a
 * damaged one.
 */
public record FileScrub(Neighbours neighbours, MachineFolder folder, MachineRecord machine) {
  private static final int BUFFER_BYTES = 1 << 20;

  /** Reads a file to its end. */
  @FunctionalInterface
  interface Check {
    boolean isIntact(InputStream file) throws IOException;
  }

  /**
   * @param name in the listing of a {@link CopyServer}
   * @param what for the operator
   */
  private record Checked(Path path, String name, String what, Check check) {
    boolean isMemory() {
      return !name.startsWith(CopyServer.GUEST);
    }
  }

  private Blueprint blueprint() {
    return machine.blueprint().orElseThrow();
  }

  public ScrubMark mark() {
    return new ScrubMark(folder.life(blueprint()));
  }

  public boolean hasFiles() {
    return machine.blueprint().filter(it -> Files.isDirectory(folder.life(it))).isPresent();
  }

  /** Returns how many files stay damaged. */
  public int run(Pace pace) throws IOException {
    if (!hasFiles()) {
      return 0;
    }
    int damaged = 0;
    for (Checked file : files()) {
      if (!isIntact(file.path, file.check, pace)) {
        boolean repaired = repair(file);
        neighbours
            .log()
            .of(machine.name())
            .note(repaired ? Kind.REPAIRED : Kind.DAMAGED, file.what, 1);
        damaged += repaired ? 0 : 1;
      }
    }
    mark().renew();
    return damaged;
  }

  private List<Checked> files() throws IOException {
    List<Checked> files = new ArrayList<>();
    for (GuestFile file : Blueprints.guestFiles(blueprint())) {
      files.add(
          new Checked(
              folder.guest(blueprint()).resolve(file.sha256()),
              CopyServer.GUEST + file.sha256(),
              "the guest's file " + file.path().getFileName(),
              in -> sha256(in).equals(file.sha256())));
    }
    if (machine.state() != MachineState.SAVED) {
      return files;
    }
    Path saved = folder.saved(blueprint(), machine.holder().replica());
    files.add(new Checked(saved, CopyServer.MEMORY, "the saved memory", SnapshotFile::isIntact));
    Optional<String> id = storeOn(folder.host());
    if (id.isPresent() && folder.list(blueprint(), Item.STORE).contains(id.get())) {
      StoreFolder store = folder.store(blueprint(), id.get());
      for (Catalog.CheckpointName name : Catalog.of(store).checkpoints()) {
        files.add(
            new Checked(
                store.path().resolve(name.toString()),
                CopyServer.STORE + name,
                "the saved memory in " + name,
                SnapshotFile::isIntact));
      }
    }
    return files;
  }

  private Optional<String> storeOn(String host) {
    return Copy.on(host, machine.currentStores()).map(Copy::id);
  }

  private static String sha256(InputStream file) throws IOException {
    MessageDigest sha = Sha256.create();
    var _ = new DigestInputStream(file, sha).transferTo(OutputStream.nullOutputStream());
    return HexFormat.of().formatHex(sha.digest());
  }

  /** The supervisor fetches a file that is missing. */
  static boolean isIntact(Path path, Check check, Pace pace) throws InterruptedIOException {
    try (InputStream file =
        new BufferedInputStream(
            pace.limit(UncachedFile.stream(path, FileCache.of(path))), BUFFER_BYTES)) {
      return check.isIntact(file);
    } catch (NoSuchFileException e) {
      return true;
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException("interrupted");
      }
      return false;
    }
  }

  private boolean repair(Checked file) throws IOException {
    Path fetched =
        file.path.resolveSibling("repair-" + MachineFolder.newId() + DurableFile.UNFINISHED);
    for (String host : neighbours.others(machine.name())) {
      try {
        if (fetch(host, file, fetched) && isIntact(fetched, file.check, Pace.FULL)) {
          replace(file, fetched);
          return true;
        }
      } catch (IOException e) {
        // that host is down, or lacks the file
      } finally {
        Files.deleteIfExists(fetched);
      }
    }
    return false;
  }

  private boolean fetch(String host, Checked file, Path into) throws IOException {
    Optional<HostAndPort> at = neighbours.filesAt(host);
    if (at.isEmpty()) {
      return false;
    }
    KeptCopy wanted =
        new KeptCopy(
            blueprint(),
            Optional.empty(),
            storeOn(host).filter(it -> file.isMemory()),
            Optional.of(machine.holder().replica()).filter(it -> file.isMemory()));
    RemoteOriginal original =
        new RemoteOriginal(
            neighbours.hosts().machine(machine.name()), neighbours.tls(), at.get(), folder, wanted);
    var _ =
        DurableFile.replace(
            into,
            out -> original.read(file.name, out),
            file.isMemory() ? DurableFile.PRIVATE : DurableFile.FROZEN);
    return true;
  }

  /** Saved memory continues once, so it must not come back after a replica has deleted it. */
  private void replace(Checked file, Path fetched) throws IOException {
    if (!file.isMemory()) {
      DurableFile.rename(fetched, file.path);
      return;
    }
    try (FolderLock lock = folder.lockIdle()) {
      if (Files.exists(file.path)) {
        DurableFile.rename(fetched, file.path);
      }
    }
  }
}
