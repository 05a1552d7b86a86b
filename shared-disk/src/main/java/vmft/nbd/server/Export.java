package vmft.nbd.server;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import vmft.core.Term;
import vmft.nbd.ExportName;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdException.Reason;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FrozenViews;
import vmft.nbd.store.OwnerFile;
import vmft.nbd.wire.TransmissionFlags;

/**
 * A disk with a name and fencing. Thread-safe.
 *
 * <p>When a holder opens the export, the server records the new owner, shuts out all other sessions
 * that may write, waits for their running requests, and then answers. After the answer nothing from
 * an earlier holder can reach the storage, however late it arrives.
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
public final class Export implements Closeable {
  /**
   * Sessions that are shut out stay connected, so that an old primary learns from an error that it
   * was replaced. Beyond this number the oldest are disconnected.
   */
  private static final int MAX_SHUT_OUT = 8;

  private final String name;
  private final BlockStore store;
  private final FrozenViews views;

  /**
   * The file that records the owner. It is null if no client may write, because the disk belongs to
   * this process.
   */
  private final OwnerFile ownerFile;

  private final Consumer<ServerEvent> events;

  /** Held while a holder opens the export. */
  private final Object opening = new Object();

  private volatile Optional<Term> owner;

  /** The {@link System#nanoTime} until which another machine must wait for the owner to return. */
  private long reservedUntil = System.nanoTime();

  /**
   * Whether the owner has flushed since the server started. Before that, it repeats what a power
   * failure may have removed.
   */
  private volatile boolean flushed;

  /** Why clients must wait; null if they need not. */
  private volatile String withheld;

  /** The last fault that the operator was told. Each one may concern many requests. */
  private volatile String lastFault = "";

  /** The sessions in the order of their opening. The set guards itself. */
  private final Set<Session> sessions = new LinkedHashSet<>();

  /**
   * @param ownerFile in a folder with space for everything that changes while a frozen view is open
   * @param events called on any thread
   * @throws IOException if the owner is unknown because the file is damaged
   */
  public Export(String name, BlockStore store, OwnerFile ownerFile, Consumer<ServerEvent> events)
      throws IOException {
    this.name = name;
    this.store = store;
    this.views = new FrozenViews(store, ownerFile.folder());
    this.ownerFile = ownerFile;
    this.events = events;
    this.owner = ownerFile.load();
    if (!store.readOnly()) {
      store.dropCache();
      reserveSpace();
    }
  }

  private Export(String name, BlockStore store, Path folder, Consumer<ServerEvent> events) {
    this.name = name;
    this.store = store;
    this.views = new FrozenViews(store, folder);
    this.ownerFile = null;
    this.events = events;
    this.owner = Optional.empty();
    this.flushed = true; // the writer cannot outlive a power failure of this host
  }

  /**
   * A disk that clients can only read, while this process changes it through {@link #localWriter}.
   *
   * @param folder has space for everything that changes while a frozen view is open
   */
  public static Export forReaders(
      String name, BlockStore store, Path folder, Consumer<ServerEvent> events) {
    return new Export(name, store, folder, events);
  }

  /** The disk for a writer in this process. Closing it closes the storage. */
  public BlockStore localWriter() {
    return new LocalWriter(store, views);
  }

  /**
   * Makes new clients wait until {@link #release}.
   *
   * @param why one line
   */
  public void withhold(String why) {
    withheld = why;
  }

  public void release() {
    withheld = null;
  }

  private boolean isReadOnly() {
    return ownerFile == null || store.readOnly();
  }

  private void reserveSpace() {
    try {
      ownerFile.reserveSpace();
    } catch (IOException e) {
      tell(
          ServerEvent.Kind.FAULT,
          "a takeover will fail, because its owner cannot be recorded: " + e.getMessage());
    }
  }

  /**
   * Gives the owner time to return after a restart of the server, before another machine that
   * starts may take the disk. Call this before clients connect.
   */
  public Export reserveForOwner(Duration time) {
    reservedUntil = System.nanoTime() + time.toNanos();
    return this;
  }

  public String name() {
    return name;
  }

  public BlockStore store() {
    return store;
  }

  /** Every change of the disk must pass through them. */
  FrozenViews views() {
    return views;
  }

  /** Who owns the export; empty if no machine ever did. */
  public Optional<Term> owner() {
    return owner;
  }

  /** Size and owner, for people. */
  public String description() {
    return "%d bytes%s; %s"
        .formatted(
            store.bytes(),
            isReadOnly() ? ", read-only" : "",
            ownerFile == null
                ? "belongs to the machine that serves it"
                : owner.map(it -> "belongs to " + it).orElse("belongs to no machine"));
  }

  /** What a session opened under this name may do. */
  TransmissionFlags flags(ExportName asked) {
    TransmissionFlags flags =
        new TransmissionFlags(
            TransmissionFlags.HAS_FLAGS
                | TransmissionFlags.SEND_FLUSH
                | TransmissionFlags.SEND_FUA);
    if (!asked.needsFence()) { // a holder's second connection would shut out its first
      flags = flags.with(TransmissionFlags.CAN_MULTI_CONN);
    }
    boolean writable =
        !isReadOnly() && !asked.frozen() && (asked.holder().isPresent() || owner.isEmpty());
    return flags.with(
        writable
            ? TransmissionFlags.SEND_TRIM | TransmissionFlags.SEND_WRITE_ZEROES
            : TransmissionFlags.READ_ONLY);
  }

  /**
   * Opens the export. Blocks while requests of sessions that are shut out are running.
   *
   * @param remote the client's address, for people
   * @param disconnect closes the connection; called on any thread
   * @throws NbdException if the client may not open the export
   */
  public Session open(ExportName asked, String remote, Runnable disconnect)
      throws NbdException, InterruptedException {
    String why = withheld;
    if (why != null) {
      throw new NbdException(Reason.UNREACHABLE, "export '%s': %s".formatted(name, why));
    }
    if (asked.flushed() && !flushed) {
      throw new NbdException(
          Reason.UNREACHABLE, // so the client tries again
          "export '%s': its owner has not flushed it since the server started".formatted(name));
    }
    if (asked.frozen()) {
      return add(new Session(this, freeze(), Optional.empty(), remote, flags(asked), disconnect));
    }
    synchronized (opening) {
      boolean fences = asked.holder().isPresent() && !isReadOnly();
      if (fences) {
        takeOver(asked.holder().get(), remote);
      }
      Session session = new Session(this, store, asked.holder(), remote, flags(asked), disconnect);
      if (fences) {
        shutOutOthers(session);
      }
      return add(session);
    }
  }

  private BlockStore freeze() throws NbdException {
    try {
      return views.create();
    } catch (IOException e) {
      throw new NbdException(Reason.REFUSED, "export '%s': %s".formatted(name, e.getMessage()), e);
    }
  }

  private Session add(Session session) {
    synchronized (sessions) {
      sessions.add(session);
    }
    String access = session.mayWrite() ? "" : isView(session) ? ", frozen view" : ", read-only";
    tell(ServerEvent.Kind.OPENED, "by " + session + access, session);
    return session;
  }

  private boolean isView(Session session) {
    return session.store() != store;
  }

  private void takeOver(Holder holder, String remote) throws NbdException {
    boolean inUse = sessions().stream().anyMatch(it -> it.holder().isPresent() && it.isOpen());
    Optional<String> refusal = holder.refusal(owner, inUse);
    if (refusal.isPresent()) {
      throw new NbdException(Reason.FENCED, "export '" + name + "': " + refusal.get());
    }
    Term term = holder.term();
    if (owner.equals(Optional.of(term))) {
      return;
    }
    long reserved = reservedUntil - System.nanoTime();
    if (reserved > 0 && owner.isPresent() && !owner.get().machine().equals(term.machine())) {
      throw new NbdException(
          Reason.UNREACHABLE, // so the client tries again
          "export '%s': the disk belongs to %s, which may still return within %.0f s"
              .formatted(name, owner.get(), Math.ceil(reserved / 1e9)));
    }
    try {
      ownerFile.save(term);
    } catch (IOException e) {
      throw new NbdException(
          Reason.UNFIT,
          "export '%s': cannot record the new owner: %s".formatted(name, e.getMessage()),
          e);
    }
    String before = owner.map(it -> ", previously " + it).orElse("");
    owner = Optional.of(term);
    tell(ServerEvent.Kind.TAKEN_OVER, "by " + term + " at " + remote + before);
  }

  private void shutOutOthers(Session fresh) throws InterruptedException {
    List<Session> writers = sessions().stream().filter(Session::mayWrite).toList();
    for (Session other : writers) {
      if (!other.isShutOut()) {
        tell(ServerEvent.Kind.SHUT_OUT, other + ": " + other.shutOut(fresh + " opened the export"));
      }
    }
    for (Session other : writers) {
      other.awaitDrained();
    }
    List<Session> shutOut = sessions().stream().filter(Session::isShutOut).toList();
    shutOut.stream().limit(Math.max(0, shutOut.size() - MAX_SHUT_OUT)).forEach(Session::disconnect);
  }

  private List<Session> sessions() {
    synchronized (sessions) {
      return new ArrayList<>(sessions);
    }
  }

  void onFlushedByOwner() {
    flushed = true;
  }

  void onClosed(Session session) {
    String late = session.isShutOut() ? "; late requests refused: " + session.refused() : "";
    tell(ServerEvent.Kind.CLOSED, session + late, session);
  }

  /** Forgets a session that is closed and has no running requests. */
  void remove(Session session) {
    synchronized (sessions) {
      sessions.remove(session);
    }
    if (isView(session)) {
      try {
        session.store().close();
      } catch (IOException e) {
        tell(ServerEvent.Kind.FAULT, "cannot close a frozen view: " + e.getMessage());
      }
    }
  }

  void onLate(Session session, String request, String reason) {
    tell(
        ServerEvent.Kind.LATE, "refused a late %s from %s: %s".formatted(request, session, reason));
  }

  void onStorageFault(IOException fault) {
    String message = String.valueOf(fault.getMessage());
    if (!message.equals(lastFault)) {
      lastFault = message;
      tell(ServerEvent.Kind.FAULT, message + "; clients get I/O errors");
    }
  }

  private void tell(ServerEvent.Kind kind, String detail) {
    events.accept(new ServerEvent(kind, line(detail)));
  }

  private void tell(ServerEvent.Kind kind, String detail, Session about) {
    events.accept(new ServerEvent(kind, line(detail), about.holder().isPresent(), about.refused()));
  }

  private String line(String detail) {
    return "export '" + name + "': " + detail;
  }

  /** Closes the storage. All sessions must be closed before. */
  @Override
  public void close() throws IOException {
    store.close();
  }
}
