package vmft.nbd.server;

import java.io.IOException;
import java.util.Optional;
import vmft.nbd.Holder;
import vmft.nbd.store.BlockStore;
import vmft.nbd.wire.TransmissionFlags;

/**
 * One connection's access to an export. Every request passes through it: the request arrives, then
 * begins, then ends. Shutting a session out waits for requests that have begun; those that have
 * only arrived never begin. Thread-safe.
 */
public final class Session {
  private final Export export;
  private final BlockStore store;
  private final Optional<Holder> holder;
  private final String remote;
  private final TransmissionFlags flags;
  private final Runnable disconnect;
  private int waiting;
  private int running;

  /** Running requests other than reads. */
  private int runningChanges;

  private boolean closed;

  /** Why the session is shut out; null if it is not. */
  private String shutOutReason;

  private long refused;

  Session(
      Export export,
      BlockStore store,
      Optional<Holder> holder,
      String remote,
      TransmissionFlags flags,
      Runnable disconnect) {
    this.export = export;
    this.store = store;
    this.holder = holder;
    this.remote = remote;
    this.flags = flags;
    this.disconnect = disconnect;
  }

  public Export export() {
    return export;
  }

  /** What the session sees: the export's disk, or a frozen view. */
  public BlockStore store() {
    return store;
  }

  public TransmissionFlags flags() {
    return flags;
  }

  /** A request arrived. {@link #begin} or {@link #forget} must follow. */
  public synchronized void arrive() {
    waiting++;
  }

  /** A request that arrived will not be executed. */
  public synchronized void forget() {
    waiting--;
  }

  /**
   * Asks for permission to execute a request that arrived. If it is granted, {@link #end} must
   * follow.
   *
   * @param changes whether the request is not a mere read; anonymous clients may always read
   * @return the reason for a refusal
   */
  public Optional<String> begin(String request, boolean changes) {
    boolean first;
    String reason;
    synchronized (this) {
      waiting--;
      boolean permitted = shutOutReason == null || (holder.isEmpty() && !changes);
      if (!closed && permitted) {
        running++;
        runningChanges += changes ? 1 : 0;
        return Optional.empty();
      }
      first = shutOutReason != null && refused++ == 0;
      reason = shutOutReason == null ? "the connection is closed" : "shut out: " + shutOutReason;
    }
    if (first) {
      export.onLate(this, request, reason);
    }
    return Optional.of(reason);
  }

  /** A request that began no longer touches the storage. */
  public void end(boolean changes) {
    boolean last;
    synchronized (this) {
      running--;
      runningChanges -= changes ? 1 : 0;
      last = closed && running == 0;
      notifyAll();
    }
    if (last) {
      export.remove(this);
    }
  }

  /** Refuses all further requests; returns a summary of the interrupted ones, for people. */
  synchronized String shutOut(String reason) {
    shutOutReason = reason;
    return "waiting for %d running requests, refusing %d queued ones".formatted(running, waiting);
  }

  /** Waits for running requests. An anonymous client's reads may continue. */
  synchronized void awaitDrained() throws InterruptedException {
    while (holder.isEmpty() ? runningChanges > 0 : running > 0) {
      wait();
    }
  }

  /** All writes that were answered before are durable. */
  void onFlushed() {
    if (holder.isPresent()) {
      export.onFlushedByOwner();
    }
  }

  /** The storage has failed a request. */
  void onStorageFault(IOException fault) {
    export.onStorageFault(fault);
  }

  /** The connection ended. */
  public void close() {
    boolean idle;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      idle = running == 0;
    }
    export.onClosed(this);
    if (idle) {
      export.remove(this);
    }
  }

  void disconnect() {
    disconnect.run();
  }

  boolean mayWrite() {
    return !flags.readOnly();
  }

  Optional<Holder> holder() {
    return holder;
  }

  synchronized boolean isOpen() {
    return !closed && shutOutReason == null;
  }

  synchronized boolean isShutOut() {
    return shutOutReason != null;
  }

  /** Number of requests refused since the session was shut out. */
  synchronized long refused() {
    return refused;
  }

  @Override
  public String toString() {
    return holder.map(it -> it.term().toString()).orElse("a client") + " at " + remote;
  }
}
