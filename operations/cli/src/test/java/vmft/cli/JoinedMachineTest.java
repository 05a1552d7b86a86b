package vmft.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.Message.Join;
import vmft.channel.netty.ChannelClient;
import vmft.channel.netty.HeartbeatSocket;
import vmft.channel.netty.LogChannel;
import vmft.console.ConsoleHistory;
import vmft.console.GuestConsole;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.debug.Gdb;
import vmft.debug.MachineDebugger;
import vmft.image.GuestImage;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.MachineIdentity;
import vmft.log.MarkSink;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.replica.LiveStart;
import vmft.replica.ReplicaStatus;
import vmft.replica.Tether;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.TermClaimer;
import vmft.replica.runtime.World;
import vmft.riscv64.boot.RiscvImages;
import vmft.run.Tracing;
import vmft.setup.Engine;
import vmft.setup.TestGuests;
import vmft.tas.TestAndSet;
import vmft.testing.Wait;
import vmft.tls.CertificateAuthority;
import vmft.tls.Newcomers;
import vmft.tls.TlsSettings;

/** A machine that was started without a backup gets one, over real sockets. */
@Tag("slow")
class JoinedMachineTest {
  private static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(8);
  private static final HostAndPort ANY_PORT = HostAndPort.parse("127.0.0.1:0");

  /** Much longer than a busy host delays a thread. */
  private static final ProtocolSettings PATIENT = ProtocolSettings.withSilenceLimit(20_000);

  private final TestAndSet arbiter = new Flags();
  private final Console liveConsole = new Console();
  private final Console backupConsole = new Console();
  private final Path image = TestGuests.path("echo");
  @TempDir private Path folder;

  private final List<Socket> silentStrangers = new ArrayList<>();

  @AfterEach
  void disconnectStrangers() throws IOException {
    for (Socket stranger : silentStrangers) {
      stranger.close();
    }
  }

  @Test
  void backupTakesOverWithConsoleHistoryAndItsTraceReplays() throws Exception {
    Path trace = folder.resolve("backup.trace");
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        Machine copy = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        Tracing tracing = new Tracing(trace, event -> {});
        RunningReplica live = start(machine)) {
      Wait.until(() -> liveConsole.text().equals("echo: type\n"));
      type(live, "before\n");
      Wait.until(() -> liveConsole.text().contains("1: before"));
      live.acceptBackup(identity(loaded, machine), ANY_PORT, TlsSettings.LOCAL_ONLY, this::claimer);

      Tracing.Origin origin = tracing.fromRunningMachine(image.toString());
      RunningReplica.Parts parts =
          parts(copy, identity(loaded, copy), TlsSettings.LOCAL_ONLY, "flags", tracing.marks());
      try (RunningReplica backup =
          RunningReplica.join(
              parts, live.address(), false, Duration.ofSeconds(20), origin::begin, origin::save)) {
        Wait.until(() -> live.status().isProtected() && backup.status().isProtected());
        type(live, "protected\n");
        Wait.until(() -> liveConsole.text().contains("2: protected"));
        live.close();
        Wait.until(() -> backup.status().state() == ReplicaState.UNPROTECTED);
        type(backup, "after\n");
        Wait.until(() -> backupConsole.text().contains("3: after"));
        assertThat(backupConsole.text()).contains("1: before").contains("2: protected");
        backup.input(new Input.Operator(Command.POWER_OFF));
        backup.awaitEnd();
      }
    }
    StringWriter err = new StringWriter();
    String[] replay = {"replay", trace.toString()};
    int status = Main.commandLineFor(replay).setErr(new PrintWriter(err, true)).execute(replay);
    assertThat(status).as(err.toString()).isZero();

    StringWriter out = new StringWriter();
    String[] story = {"trace", "story", trace.toString()};
    assertThat(Main.commandLineFor(story).setOut(new PrintWriter(out)).execute(story)).isZero();
    assertThat(out.toString())
        .containsSubsequence(
            "has joined as a backup", "console", "goes live at count", "console", "released after");
  }

  /** gdb stands still, and the machine does not. */
  @Test
  void protectedMachineRunsOnWhileGdbLooksAtIt() throws Exception {
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    List<String> notes = new CopyOnWriteArrayList<>();
    MachineDebugger debugger = new MachineDebugger(0, false, notes::add);
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        Machine copy = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        RunningReplica live = start(machine, debugger::record, debugger)) {
      live.acceptBackup(identity(loaded, machine), ANY_PORT, TlsSettings.LOCAL_ONLY, this::claimer);
      RunningReplica.Parts parts = parts(copy, identity(loaded, copy), TlsSettings.LOCAL_ONLY);
      try (RunningReplica backup =
          RunningReplica.join(
              parts,
              live.address(),
              false,
              Duration.ofSeconds(20),
              identity -> entry -> {},
              null)) {
        Wait.until(() -> live.status().isProtected() && backup.status().isProtected());
        debugger.serve(live, machine, Engine.of(identity(loaded, machine).engine()), entries -> {});
        CompletableFuture<String> gdb =
            CompletableFuture.supplyAsync(
                () ->
                    Gdb.run(
                        image,
                        debugger.port(),
                        List.of(
                            "break uart_put",
                            "continue",
                            "backtrace",
                            "set var $a0 = 1234",
                            "detach")),
                Daemon.executor("test"));
        Wait.until(debugger::looks);
        type(live, "looked at\n");
        Wait.until(() -> liveConsole.text().contains("1: looked at"));
        type(live, "still running\n");
        Wait.until(() -> liveConsole.text().contains("2: still running"));
        assertThat(gdb.get(30, TimeUnit.SECONDS))
            .containsPattern("Breakpoint 1, .* in uart_put")
            .contains("Could not write register");
        assertThat(notes).anyMatch(note -> note.contains("it has a backup"));
        assertThat(live.status().isProtected() && backup.status().isProtected()).isTrue();
      }
    }
  }

  @Test
  void strangersCannotHarmAnEncryptedPair() throws Exception {
    TlsSettings own = certificate(folder.resolve("own"));
    TlsSettings stranger = certificate(folder.resolve("other"));
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        Machine copy = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        RunningReplica live = start(machine)) {
      live.acceptBackup(identity(loaded, machine), ANY_PORT, own, this::claimer);
      for (int i = 0; i < 2 * Newcomers.MAX; i++) {
        silentStrangers.add(new Socket(live.address().host(), live.address().port()));
      }
      RunningReplica.Parts parts = parts(copy, identity(loaded, copy), own);
      try (RunningReplica backup =
          RunningReplica.join(
              parts,
              live.address(),
              false,
              Duration.ofSeconds(20),
              identity -> entry -> {},
              null)) {
        Wait.until(() -> live.status().isProtected() && backup.status().isProtected());
        HostAndPort partner = live.partnerAddress();
        for (RunningReplica replica : List.of(live, backup)) {
          forgeHeartbeats(replica.address());
          assertRefuses(replica.address(), TlsSettings.LOCAL_ONLY);
          assertRefuses(replica.address(), stranger);
        }
        assertThat(live.partnerAddress()).isEqualTo(partner);
        assertThat(live.status().isProtected() && backup.status().isProtected()).isTrue();

        live.close();
        Wait.until(() -> backup.status().state() == ReplicaState.UNPROTECTED);
        type(backup, "after\n");
        Wait.until(() -> backupConsole.text().contains("1: after"));
      }
    }
  }

  /** Two groups of servers would let both replicas win. */
  @Test
  void replicasPairOnlyWithTheSameArbiter() throws Exception {
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        Machine other = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        Machine copy = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        RunningReplica backup =
            RunningReplica.backup(
                parts(copy, identity(loaded, copy), TlsSettings.LOCAL_ONLY),
                identity -> entry -> {})) {
      try (RunningReplica refused = startPrimary(loaded, other, "others", backup)) {
        assertThat(refused.awaitEnd().reason())
            .endsWith("arbiter: primary has 'others', backup has 'flags'");
      }
      try (RunningReplica primary = startPrimary(loaded, machine, "flags", backup)) {
        Wait.until(() -> primary.status().isProtected() && backup.status().isProtected());
      }
    }
  }

  private RunningReplica startPrimary(
      GuestImage loaded, Machine machine, String arbiter, RunningReplica backup)
      throws IOException {
    MachineIdentity own = identity(loaded, machine).in(new Term("machine of " + arbiter, 1));
    return RunningReplica.electedWith(
            backup.address(),
            Duration.ofSeconds(20),
            parts(machine, own, TlsSettings.LOCAL_ONLY, arbiter),
            entry -> {})
        .orElseThrow();
  }

  @Test
  void heartbeatsGoToThePresentBackup() throws Exception {
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        Machine copy = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        RunningReplica live = start(machine)) {
      live.acceptBackup(identity(loaded, machine), ANY_PORT, TlsSettings.LOCAL_ONLY, this::claimer);
      failToJoinAfterManyHeartbeats(live);
      RunningReplica.Parts parts = parts(copy, identity(loaded, copy), TlsSettings.LOCAL_ONLY);
      try (RunningReplica backup =
          RunningReplica.join(
              parts,
              live.address(),
              false,
              Duration.ofSeconds(20),
              identity -> entry -> {},
              null)) {
        Wait.until(() -> live.status().isProtected() && backup.status().isProtected());
        Wait.until(() -> backup.address().equals(live.partnerAddress()));

        assertThat(live.suspend((at, snapshot) -> true).get(20, TimeUnit.SECONDS))
            .get()
            .asString()
            .contains("backup");
        assertThat(live.change(LiveReplica::unprotect).get(20, TimeUnit.SECONDS)).isEmpty();
        Wait.until(() -> live.status().state() == ReplicaState.UNPROTECTED);
        assertThat(live.status().protectionOff()).isTrue();
      }
    }
  }

  @Test
  void joinWithoutTestAndSetIsRefused() throws Exception {
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        RunningReplica live = start(machine);
        ChannelClient client = new ChannelClient(TlsSettings.LOCAL_ONLY)) {
      live.acceptBackup(identity(loaded, machine), ANY_PORT, TlsSettings.LOCAL_ONLY, this::claimer);
      CompletableFuture<Message> answer = new CompletableFuture<>();
      client
          .connect(live.address(), 0, Duration.ofSeconds(20), answersTo(answer))
          .send(new Join("", 0));
      assertThat(answer.get(60, TimeUnit.SECONDS)).isInstanceOf(Message.Refusal.class);
      assertThat(live.status().state()).isEqualTo(ReplicaState.UNPROTECTED);
    }
  }

  private static LogChannel.Listener answersTo(CompletableFuture<Message> answer) {
    return new LogChannel.Listener() {
      @Override
      public void onMessage(Message message) {
        answer.complete(message);
      }

      @Override
      public void onClosed(String reason) {}
    };
  }

  private static void failToJoinAfterManyHeartbeats(RunningReplica live) throws Exception {
    CompletableFuture<Message> answer = new CompletableFuture<>();
    try (ChannelClient client = new ChannelClient(TlsSettings.LOCAL_ONLY);
        HeartbeatSocket beats =
            HeartbeatSocket.open(ANY_PORT, TlsSettings.LOCAL_ONLY, List::of, (beat, from) -> {})) {
      client
          .connect(live.address(), 0, Duration.ofSeconds(20), answersTo(answer))
          .send(new Join("flags", 0));
      assertThat(answer.get(60, TimeUnit.SECONDS)).isInstanceOf(Message.Hello.class);
      beats.send(
          new Heartbeat(new Term("test", 1), Heartbeat.Sender.BACKUP, 1_000_000),
          live.address().toSocketAddress(),
          null);
      Wait.until(() -> live.partnerAddress() != null);
    }
    Wait.until(() -> live.status().state() == ReplicaState.UNPROTECTED);
  }

  private static TlsSettings certificate(Path authority) throws IOException {
    return TlsSettings.everywhere(CertificateAuthority.in(authority).certify(List.of("host-a")));
  }

  /** Tries to join as a backup. */
  private static void assertRefuses(HostAndPort replica, TlsSettings stranger) throws Exception {
    CompletableFuture<String> end = new CompletableFuture<>();
    LogChannel.Listener listener =
        new LogChannel.Listener() {
          @Override
          public void onMessage(Message message) {
            end.completeExceptionally(new AssertionError("answered with " + message));
          }

          @Override
          public void onClosed(String reason) {
            end.complete(reason);
          }
        };
    try (ChannelClient client = new ChannelClient(stranger)) {
      client.connect(replica, 0, Duration.ofSeconds(20), listener).send(new Join("flags", 0));
      assertThat(end.get(60, TimeUnit.SECONDS)).contains("certificate");
    }
  }

  /** If a replica believed them, it would send its own heartbeats to the wrong address. */
  private static void forgeHeartbeats(HostAndPort replica) throws IOException {
    try (HeartbeatSocket stranger =
        HeartbeatSocket.open(ANY_PORT, TlsSettings.LOCAL_ONLY, List::of, (beat, from) -> {})) {
      for (Heartbeat.Sender sender : Heartbeat.Sender.values()) {
        stranger.send(
            new Heartbeat(new Term("test", 1_000), sender, 1_000_000),
            replica.toSocketAddress(),
            null);
      }
    }
  }

  private RunningReplica.Parts parts(Machine machine, MachineIdentity identity, TlsSettings tls) {
    return parts(machine, identity, tls, "flags");
  }

  private RunningReplica.Parts parts(
      Machine machine, MachineIdentity identity, TlsSettings tls, String servers) {
    return parts(machine, identity, tls, servers, MarkSink.NONE);
  }

  private RunningReplica.Parts parts(
      Machine machine, MachineIdentity identity, TlsSettings tls, String servers, MarkSink marks) {
    return new RunningReplica.Parts(
        machine,
        identity,
        ANY_PORT,
        tls,
        PATIENT,
        new NetworkInput(),
        World.withoutNetwork(backupConsole).markedIn(marks),
        servers,
        claimer(servers),
        this::claimer,
        UUID.randomUUID().toString(),
        milestone -> {});
  }

  /** The state of a large machine arrives like this at a busy host. */
  @SuppressWarnings("ReferenceEquality") // a new status object marks a new turn
  @Test
  void replicaTakesTurnsWhileMessagesNeverStop() throws Exception {
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        RunningReplica replica = start(machine)) {
      AtomicBoolean flood = new AtomicBoolean(true);
      keepBusy(replica, flood);
      try {
        for (int turn = 0; turn < 10; turn++) {
          Set<ReplicaStatus> seen = Collections.newSetFromMap(new IdentityHashMap<>());
          seen.add(replica.status()); // each turn publishes a new one, even with equal values
          Wait.until(() -> !seen.contains(replica.status()));
        }
      } finally {
        flood.set(false);
      }
    }
  }

  private static void keepBusy(RunningReplica replica, AtomicBoolean flood) {
    var _ =
        replica.change((live, answer) -> {
          if (flood.get()) {
            keepBusy(replica, flood);
          }
        });
  }

  private RunningReplica start(Machine machine) {
    return start(machine, entry -> {});
  }

  private RunningReplica start(Machine machine, Consumer<LogEntry> log) {
    return start(machine, log, Tether.NONE);
  }

  private RunningReplica start(Machine machine, Consumer<LogEntry> log, Tether tether) {
    return RunningReplica.unprotected(
        LiveStart.powerOn(machine, log),
        0,
        DigestSchedule.OFF,
        World.withoutNetwork(liveConsole).tiedTo(tether),
        new NetworkInput(),
        milestone -> {});
  }

  private static MachineIdentity identity(GuestImage image, Machine machine) {
    return new MachineIdentity(
        new Term("test", 1), image.sha256(), CONFIG.canonicalText(), machine.engineIdentity(), 0);
  }

  private TermClaimer claimer(String group) {
    if (group.isEmpty()) {
      throw new IllegalArgumentException("expected arbiter replicas, found none");
    }
    return new TermClaimer(() -> arbiter, Duration.ofSeconds(2), reachable -> {});
  }

  private static void type(RunningReplica replica, String text) {
    for (byte value : text.getBytes(US_ASCII)) {
      replica.input(new Input.ConsoleByte(value));
    }
  }

  private static final class Console implements GuestConsole {
    private final ConsoleHistory history = new ConsoleHistory();

    String text() {
      return new String(history.readAll(), US_ASCII);
    }

    @Override
    public void write(byte[] bytes) {
      history.append(bytes);
    }

    @Override
    public void writtenElsewhere(byte[] bytes) {
      history.append(bytes);
    }

    @Override
    public long written() {
      return history.end();
    }

    @Override
    public byte[] recent() {
      return history.readAll();
    }

    @Override
    public void continueAt(long written) {
      history.continueAt(written);
    }
  }

  /** The arbiter in this process. */
  private static final class Flags implements TestAndSet {
    private final Map<Term, String> winners = new ConcurrentHashMap<>();

    @Override
    public CompletionStage<Verdict> testAndSet(Term term, String claimant, Duration timeout) {
      winners.putIfAbsent(term, claimant);
      return CompletableFuture.completedStage(
          winners.get(term).equals(claimant) ? Verdict.WON : Verdict.LOST);
    }

    @Override
    public CompletionStage<Optional<List<Winner>>> winners(
        String from, String end, Duration timeout) {
      throw new AssertionError("only a replica with a name reads");
    }

    @Override
    public CompletionStage<Boolean> reachable(Duration timeout) {
      return CompletableFuture.completedStage(true);
    }

    @Override
    public void close() {}
  }
}
