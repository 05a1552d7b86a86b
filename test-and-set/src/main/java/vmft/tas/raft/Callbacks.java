package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import vmft.core.TimeLimit;
import vmft.tas.Reached;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tas.raft.Frame.Kind;
import vmft.tas.raft.Standing.Caller;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/**
 * Tells a host from its clones, which have the same certificate and files. A process sends {@link
 * Kind#CALL_BACK} to another host. That host connects to the caller's address in its own list, and
 * sends {@link Kind#IDENTIFY}. The server there says whether it runs on the caller's computer.
 *
 * <p>Both requests carry a {@link Caller} with the id of its computer, and both answers are one
 * byte of {@link Reached}. In the second request, the address is the source of the first one.
 * Thread-safe.
 */
final class Callbacks implements AutoCloseable {
  /**
   * The timeout for each of a caller's two addresses. A handshake between busy hosts takes seconds.
   */
  static final Duration TIMEOUT = TimeLimit.ofSeconds(5);

  /** The silence after which a clone counts as gone. One that runs asks several times within it. */
  private static final Duration CLONE_GONE = Duration.ofSeconds(10);

  private static final UUID COMPUTER = thisComputer();

  private final ArbiterGroup cluster;
  private final Member self;
  private final TlsSettings tls;
  private final Consumer<String> notes;

  /** A task mostly waits for a dead host. Each connection queues a limited number of requests. */
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  private volatile long cloneAskedAt = System.nanoTime() - CLONE_GONE.toNanos();

  Callbacks(ArbiterGroup cluster, Member self, TlsSettings tls, Consumer<String> notes) {
    this.cluster = cluster;
    this.self = self;
    this.tls = tls;
    this.notes = notes;
  }

  /**
   * Returns an id that all processes of one boot in one network namespace share. No file can carry
   * it away.
   */
  private static UUID thisComputer() {
    try {
      String boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id"));
      Path network = Files.readSymbolicLink(Path.of("/proc/self/ns/net"));
      return UUID.nameUUIDFromBytes((boot + network).getBytes(UTF_8));
    } catch (IOException e) {
      return new UUID(0, 0); // a host that hides them runs, but its clones pass for it
    }
  }

  static byte[] question(Member self) {
    return Standing.question(Optional.of(new Caller(COMPUTER, self)));
  }

  /** What has become of either request. */
  static Reached outcome(Frame answer, Throwable failure) {
    if (failure != null || answer.code() != Frame.Status.DONE) {
      return Reached.SILENT;
    }
    int code = answer.body().length == 0 ? -1 : answer.body()[0];
    return code >= 0 && code < Reached.NOBODY.ordinal() ? Reached.values()[code] : Reached.NOBODY;
  }

  /** Answers either request. */
  CompletionStage<byte[]> answer(Frame request, InetAddress source)
      throws MalformedCommandException {
    Caller caller =
        Standing.decodeQuestion(ByteBuffer.wrap(request.body()))
            .orElseThrow(() -> new MalformedCommandException("expected a caller"));
    CompletionStage<Reached> reached =
        request.code() == Kind.IDENTIFY
            ? CompletableFuture.completedStage(identify(caller))
            : CompletableFuture.supplyAsync(() -> callBack(caller, source), threads);
    return reached.thenApply(it -> new byte[] {(byte) it.ordinal()});
  }

  private Reached callBack(Caller caller, InetAddress source) {
    Member named = caller.host();
    Member listed = listed().member(named.id()).orElse(named);
    String from = source.getHostAddress().replaceFirst("%.*", "");
    Caller seen = new Caller(caller.id(), new Member(named.id(), from, named.port()));
    Reached there = ask(listed, seen);
    if (there == Reached.HERE || there == Reached.ELSEWHERE) {
      return there;
    }
    if (listed.equals(named)) {
      return isAddressOf(listed, source) ? Reached.SAME_SOURCE : Reached.NOBODY;
    }
    return ask(named, seen) == Reached.HERE ? Reached.NEW_ADDRESS : Reached.NOBODY;
  }

  /** Whether another computer answers under this host's name there. Blocks for some seconds. */
  boolean findsNamesakeAt(Member address) {
    return ask(address, new Caller(COMPUTER, self)) == Reached.ELSEWHERE;
  }

  private ArbiterGroup listed() {
    try {
      return cluster.resolve(tls);
    } catch (TlsException e) {
      return cluster; // the operator may be copying the list right now
    }
  }

  /** A connection from earlier could still lead to the computer that has had the address. */
  private Reached ask(Member at, Caller caller) {
    try (ServerConnection connection =
        new ServerConnection(at, cluster.isProtectedBy(tls), tls, TIMEOUT)) {
      return connection
          .send(Kind.IDENTIFY, Frame.NO_GROUP, Standing.question(Optional.of(caller)))
          .handle(Callbacks::outcome)
          .join();
    }
  }

  private static boolean isAddressOf(Member host, InetAddress address) {
    try {
      return List.of(InetAddress.getAllByName(host.host())).contains(address);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private synchronized Reached identify(Caller caller) {
    if (!caller.host().id().equals(self.id())) {
      return Reached.NOBODY;
    }
    if (caller.id().equals(COMPUTER) && caller.host().port() == self.port()) {
      return Reached.HERE;
    }
    if (!hasClone()) {
      notes.accept(
          "WARNING: host %s exists twice: a clone of it runs at %s, and starts nothing."
              .formatted(self.id(), caller.host().host()));
    }
    cloneAskedAt = System.nanoTime();
    return Reached.ELSEWHERE;
  }

  /** Whether another computer has lately asked under this host's name. */
  boolean hasClone() {
    return System.nanoTime() - cloneAskedAt < CLONE_GONE.toNanos();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
