package vmft.host.agent;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import vmft.core.Daemon;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.store.StoreFolder;
import vmft.tls.TlsSettings;

/**
 * Restores this host's last store while the arbiter is starting, or while another host has its
 * turn. A recovery then only has to replay the log. For one thread, which has the folder's lock.
 */
final class EarlyRestore implements AutoCloseable {
  private CompletableFuture<Optional<StoredMachine>> result = nothing();
  private Optional<StoreFolder> store = Optional.empty();
  private volatile boolean wanted = true;

  private static CompletableFuture<Optional<StoredMachine>> nothing() {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /** Starts to restore the last store, if there is one. Call it at most once. */
  void start(MachineFolder folder, TlsSettings tls) {
    try {
      Optional<Blueprint> blueprint = folder.remembered();
      if (blueprint.isPresent()) {
        Path guest = folder.guest(blueprint.get());
        folder.lastStore(blueprint.get()).ifPresent(it -> start(it, guest, tls));
      }
    } catch (IOException e) {
      // the first step reads the same folder, and says so
    }
  }

  void start(StoreFolder from, Path guest, TlsSettings tls) {
    store = Optional.of(from);
    result =
        CompletableFuture.supplyAsync(
            () -> restore(from, guest, tls), task -> Daemon.start("early-restore", task));
  }

  private Optional<StoredMachine> restore(StoreFolder from, Path guest, TlsSettings tls) {
    try {
      return Optional.of(StoredMachine.restore(from, guest, tls, () -> wanted));
    } catch (IOException | RuntimeException e) {
      return Optional.empty(); // a recovery that needs this store tries again, and says why
    }
  }

  /** Waits for the machine, if it comes from this store. It belongs to the caller then. */
  Optional<StoredMachine> take(StoreFolder current) {
    if (!store.equals(Optional.of(current))) {
      close();
    }
    return await();
  }

  private Optional<StoredMachine> await() {
    Optional<StoredMachine> taken = result.join();
    result = nothing();
    return taken;
  }

  /** Frees the machine's memory, unless it has been taken. */
  @Override
  public void close() {
    wanted = false;
    await().ifPresent(it -> it.machine().close());
  }
}
