package vmft.run;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.TimeLimit;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.mail.Mailbox;
import vmft.net.netty.GatewayClient;
import vmft.protocol.ProtocolSettings;
import vmft.replica.ReplicaStatus;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.TermClaimer;
import vmft.replica.runtime.World;
import vmft.run.MachineOffer.Services;
import vmft.setup.Engine;
import vmft.setup.Guests;
import vmft.tas.TestAndSet;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.ArbiterGroup;

/**
 * Lets a tiny guest get a backup and fail over within this process, so that a real replica finds
 * that code loaded and compiled. It claims nothing at the arbiter, writes no file, and no command
 * sees it.
 */
public final class TakeoverRehearsal {
  private static final String GUEST = "kv";
  private static final int TAKEOVERS = 2;

  /**
   * The number of answers after each takeover. Together they are enough for Java's first compiler.
   */
  private static final int ANSWERS = 300;

  private static final Duration PATIENCE = TimeLimit.ofSeconds(30);
  private static final long POLL_MILLIS = 10;

  private final Registry registry;
  private final ProtocolSettings settings;
  private final GuestFiles files = GuestFiles.of(Guests.existing(GUEST));
  private final MachineConfig config = MachineConfig.DEFAULT;
  private final GuestImage image = Guests.load(files, config);

  private TakeoverRehearsal(Registry registry, ProtocolSettings settings) {
    this.registry = registry;
    this.settings = settings;
  }

  public static void run(Registry registry, ProtocolSettings settings)
      throws IOException, InterruptedException {
    TakeoverRehearsal rehearsal = new TakeoverRehearsal(registry, settings);
    for (int done = 0; done < TAKEOVERS; done++) {
      rehearsal.takeOver();
    }
  }

  private void takeOver() throws IOException, InterruptedException {
    MachineId id = MachineId.create("rehearsal");
    try (RehearsalNetwork network =
            new RehearsalNetwork(id, ThisHost.address(registry.hosts()), registry.tls());
        Side first = new Side(boot(id), network);
        RunningReplica primary =
            RunningReplica.elected(first.parts(), null, entry -> {}).orElseThrow()) {
      first.control.answerFor(primary);
      HostAndPort live = primary.address();
      MachineOffer offer = MachineOffer.ask(live, registry.tls(), PATIENCE);
      try (Side second =
              new Side(
                  new OfferedMachine(live, registry.tls(), offer, files, null)
                      .prepare(Services.NONE),
                  network);
          RunningReplica backup = ProtectedRun.join(second.parts(), live, false, PATIENCE, null)) {
        await(primary, ReplicaStatus::isProtected);
        var _ = OfferedMachine.status(live, registry.tls(), PATIENCE);
        await(backup, ReplicaStatus::isProtected);
        network.awaitAnswers(1, PATIENCE);
        primary.close();
        await(backup, it -> it.state().isLive());
        network.awaitAnswers(ANSWERS, PATIENCE);
      }
    }
  }

  private PreparedMachine boot(MachineId id) {
    Machine machine = Engine.DEFAULT.machine(config, image, null);
    MachineIdentity self =
        new MachineIdentity(
            new Term(id, 1), image.sha256(), config.canonicalText(), machine.engineIdentity(), 0);
    return new PreparedMachine(
        machine, self, files.text(), DiskAttachment.NONE, Services.NONE, null);
  }

  private static void await(RunningReplica replica, Predicate<ReplicaStatus> wanted)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!wanted.test(replica.status())) {
      if (replica.awaitEnd(Duration.ofMillis(POLL_MILLIS)) || System.nanoTime() - end > 0) {
        throw new IOException(
            "the rehearsal of a takeover has failed: " + replica.status().reason());
      }
    }
  }

  /** What one of the two replicas works with. */
  private final class Side implements AutoCloseable {
    private final PreparedMachine prepared;
    private final NetworkInput input = new NetworkInput(Mailbox::isForged);
    private final ReplicaWatch watch = new ReplicaWatch(event -> {}, false, false);
    private final Mailbox mail = new Mailbox(input::fromHost, () -> {});
    private final ReplicaControl control;
    private final GatewayClient cable;

    Side(PreparedMachine prepared, RehearsalNetwork network) {
      this.prepared = prepared;
      this.control = new ReplicaControl(prepared, "", watch, true, mail);
      this.cable = network.connect(input);
    }

    RunningReplica.Parts parts() {
      String arbiter = ArbiterGroup.of(registry.hosts()).toString();
      Function<String, TermClaimer> claimers =
          servers -> new TermClaimer(GrantingArbiter::new, PATIENCE, answered -> {});
      return new RunningReplica.Parts(
          prepared.machine(),
          prepared.self(),
          new HostAndPort(ThisHost.address(registry.hosts()), 0),
          registry.tls(),
          settings,
          input,
          new World(mail.before(cable), bytes -> {}).answering(control),
          arbiter,
          claimers.apply(arbiter),
          claimers,
          UUID.randomUUID().toString(),
          watch);
    }

    @Override
    public void close() {
      cable.close();
      control.close();
      watch.close();
      prepared.machine().close();
    }
  }

  /** The guest has no real client, so two winners would do no harm. */
  private static final class GrantingArbiter implements TestAndSet {
    @Override
    public CompletionStage<Verdict> testAndSet(Term term, String claimant, Duration timeout) {
      return CompletableFuture.completedStage(Verdict.WON);
    }

    @Override
    public CompletionStage<Boolean> reachable(Duration timeout) {
      return CompletableFuture.completedStage(true);
    }

    @Override
    public CompletionStage<Optional<List<Winner>>> winners(
        String from, String end, Duration timeout) {
      return CompletableFuture.completedStage(Optional.of(List.of()));
    }

    @Override
    public void close() {}
  }
}
