package vmft.run;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.device.disk.RemoteDisk;
import vmft.disk.CopyingDiskLink;
import vmft.disk.CopyingDiskLink.Copier;
import vmft.disk.NbdDiskLink;
import vmft.event.Event;
import vmft.event.EventSink;
import vmft.log.MachineIdentity;
import vmft.nbd.ExportName;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ClientState;
import vmft.nbd.client.ExportInfo;
import vmft.nbd.client.netty.NbdClient;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.RemoteStore;
import vmft.nbd.wire.NbdError;
import vmft.replica.Facts.Topic;
import vmft.replica.runtime.World;
import vmft.tls.TlsSettings;

/** A replica's connection to its remote disk. */
public final class DiskConnection implements DiskAttachment {
  private final NbdUri uri;
  private final ClientSettings settings;
  private final BlockClient client;
  private final NbdDiskLink link;
  private RemoteDisk disk;
  private boolean closed;

  /** Used instead of {@link #link} while the live replica's disk is copied; otherwise null. */
  private CopyingDiskLink copy;

  private volatile EventSink events = event -> {};
  private ClientState.Kind reported = ClientState.Kind.CONNECTED;

  private DiskConnection(NbdUri uri, Optional<Holder> holder, ClientSettings settings) {
    this.uri = uri;
    this.settings = settings;
    this.client = Disks.open(() -> NbdClient.open(uri, holder, settings, this::onState));
    this.link = new NbdDiskLink(client);
    try {
      Disks.requireSectors(uri, client.info());
    } catch (VmftException e) {
      client.close();
      throw e;
    }
  }

  /** Connects to a shared disk without claiming it. */
  public static DiskConnection toShared(NbdUri uri, TlsSettings tls) {
    return new DiskConnection(uri, Optional.empty(), ClientSettings.defaults().withTls(tls));
  }

  /** Refuses a server on which one fault could damage the shared disk of a new pair. */
  public static void requireSafeToShare(RemoteDiskArgument disk, TlsSettings tls) {
    ClientSettings settings =
        ClientSettings.defaults().withTls(tls).withContexts(List.of(ExportName.FENCE_CONTEXT));
    try (DiskConnection probe = new DiskConnection(disk.uri(), Optional.empty(), settings)) {
      ExportInfo info = probe.client.info();
      if (disk.writable() && !info.fenced()) {
        throw VmftException.badInput(
            "disk %s: the server does not fence, so a late write of an old primary could corrupt the disk; put 'vmft disk serve' in front of it, see docs/reference/DISK.md",
            disk.uri());
      }
      Optional<String> weakness = Disks.weakness(disk.uri(), info);
      if (disk.writable() && weakness.isPresent()) {
        throw VmftException.badInput("disk %s; use another server", weakness.get());
      }
    }
  }

  /** Connects to a separate disk and claims it, since no other replica uses it. */
  public static DiskConnection toSeparate(NbdUri uri, TlsSettings tls) {
    return new DiskConnection(
        uri,
        Optional.of(new Holder(new Term(MachineId.create("separate"), 1), true)),
        ClientSettings.defaults().withTls(tls).withContexts(DiskCopy.CONTEXTS));
  }

  /**
   * Connects to the separate disk of a replica that joins a running machine. It becomes equal to
   * the live replica's disk while the machine runs.
   *
   * @param live address of the live replica's disk
   * @param expected what the machine has
   */
  static DiskConnection toJoin(NbdUri uri, NbdUri live, RemoteDisk expected, TlsSettings tls) {
    DiskConnection own = toSeparate(uri, tls);
    try {
      own.requireLike(expected);
    } catch (VmftException e) {
      own.close();
      throw e;
    }
    own.disk = expected;
    own.copy =
        new CopyingDiskLink(
            own.link,
            expected.bytes(),
            () -> Copier.between(RemoteStore.openComplete(live, own.settings), own.store()),
            line -> own.events.note(line));
    return own;
  }

  private void requireLike(RemoteDisk expected) {
    ExportInfo info = client.info();
    if (info.bytes() != expected.bytes()) {
      throw VmftException.badInput(
          "disk %s: expected %d bytes like the live replica's disk, found %d",
          uri, expected.bytes(), info.bytes());
    }
    if (info.readOnly()) {
      throw VmftException.badInput("disk %s is read-only; the machine must be able to write", uri);
    }
  }

  /**
   * Describes the disk for the machine's configuration, which must be the same on both replicas. A
   * shared disk is identified by its name, a separate one by a digest of its content.
   */
  public RemoteDisk kind(RemoteDisk.Use use, boolean writable) {
    String identity =
        use == RemoteDisk.Use.SEPARATE
            ? "sha256:" + digest()
            : uri.export().isEmpty() ? "default" : uri.export().replaceAll("\\s", "-");
    disk = new RemoteDisk(use, client.info().bytes(), writable, identity);
    return disk;
  }

  private String digest() {
    try {
      return DiskCopy.digest(store(), DiskCopy.Progress.NONE);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  private RemoteStore store() {
    return new RemoteStore(uri.toString(), client, false);
  }

  /** How many bytes of how many were copied. */
  public record Copied(long bytes, long of) {}

  /** Makes a separate disk equal to another one. */
  public Copied levelWith(NbdUri from, DiskCopy.Progress progress) {
    try (BlockStore source = RemoteStore.openFrozen(from, settings)) {
      return new Copied(DiskCopy.level(source, store(), progress), source.bytes());
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  @Override
  public DiskConnection tell(EventSink sink) {
    events = sink;
    link.onFault(sink::note);
    return this;
  }

  @Override
  public void begin(MachineIdentity identity) throws InterruptedException {
    if (disk.use() == RemoteDisk.Use.SEPARATE) {
      warnOf(client.info());
      return;
    }
    CompletableFuture<ExportInfo> opened = new CompletableFuture<>();
    client.reopen(
        NbdDiskLink.holderOf(identity.term(), true),
        new BlockClient.OpenCallback() {
          @Override
          public void onOpened(ExportInfo info) {
            opened.complete(info);
          }

          @Override
          public void onRefused(String why) {
            opened.completeExceptionally(new NbdException(NbdException.Reason.FENCED, why));
          }
        });
    check(await(opened));
  }

  @Override
  public void beginOncePaired() {
    if (disk.use() == RemoteDisk.Use.SEPARATE) {
      warnOf(client.info());
    } else {
      link.beginWithNextOpening(this::check);
    }
  }

  /** Throws a {@link VmftException} if the machine cannot use the disk. */
  private void check(ExportInfo info) {
    if (disk.writable() && info.readOnly()) {
      throw VmftException.badInput("disk %s is read-only; append ,mode=ro to use it that way", uri);
    }
    warnOf(info);
    if (disk.writable() && !info.fenced()) {
      events.note(
          ("disk %s: the server does not fence, so late writes from an old primary can corrupt"
                  + " the disk after a takeover; see docs/reference/DISK.md")
              .formatted(uri));
    }
  }

  private void warnOf(ExportInfo info) {
    if (disk.writable()) {
      Disks.weakness(uri, info).ifPresent(events::note);
    }
  }

  private ExportInfo await(CompletableFuture<ExportInfo> opened) throws InterruptedException {
    long timeoutMillis = settings.openTimeout().toMillis();
    try {
      return opened.get(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getCause().getMessage(), e);
    } catch (TimeoutException e) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "disk %s: no answer within %d ms: %s".formatted(uri, timeoutMillis, client.state().why()),
          e);
    }
  }

  @Override
  public World addTo(World world) {
    return world.withDisk(copy == null ? link : copy);
  }

  private synchronized void onState(ClientState state) {
    if (state.kind() == reported || state.kind() == ClientState.Kind.OPENING) {
      return;
    }
    reported = state.kind();
    switch (reported) {
      case STALLED -> events.accept(Event.note(Topic.DISK_STALLED, "disk stalled: " + state.why()));
      case CONNECTED -> events.accept(Event.note(Topic.DISK_CONNECTED, "disk connected again"));
      case SHUT_OUT -> {
        events.accept(Event.note(Topic.DISK_SHUT_OUT, "disk shut out: " + state.why()));
        link.onShutOut(state.why());
      }
      case OPENING, CLOSED -> {}
    }
  }

  @Override
  public Optional<String> fault() {
    return link.fault();
  }

  @Override
  public void close() {
    if (copy != null) {
      copy.close();
    }
    try {
      if (link.isMachineSaved() && disk.writable() && !closed) {
        flush();
      }
    } finally {
      closed = true;
      client.close();
    }
  }

  /**
   * Flushes the disk, and waits for the answer. Only this client can repeat the answered writes
   * that a server without power has lost.
   */
  private void flush() {
    CompletableFuture<NbdError> answer = new CompletableFuture<>();
    client.flush(answer::complete);
    long timeoutMillis = settings.openTimeout().toMillis();
    NbdError status = answer.completeOnTimeout(null, timeoutMillis, TimeUnit.MILLISECONDS).join();
    if (status != NbdError.OK) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "disk %s: cannot flush it, so the saved machine's last writes may be lost: %s"
              .formatted(
                  uri,
                  status == null
                      ? "no answer within " + timeoutMillis + " ms"
                      : "error " + status));
    }
  }
}
