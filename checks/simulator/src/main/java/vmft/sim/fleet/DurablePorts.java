package vmft.sim.fleet;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.ReplicaId;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.protocol.Action;
import vmft.protocol.Action.AskArbiter;
import vmft.replay.Output;
import vmft.replica.Durability;
import vmft.replica.Input;
import vmft.replica.Milestone;
import vmft.replica.Replica;
import vmft.replica.ReplicaPorts;
import vmft.sim.Report.Figure;
import vmft.sim.SimRandom;
import vmft.sim.SimVolume;
import vmft.sim.StoreBug;
import vmft.sim.Stream;
import vmft.sim.Violation;
import vmft.tas.TestAndSet.Verdict;

/** Connects a {@link DurableReplica} to its partners, the arbiter, its volume and the clients. */
final class DurablePorts implements ReplicaPorts {
  private final DurableReplica own;
  private final World world;
  private final SimRandom random;

  /** Requests to the volume. A joining backup's first one copies it. */
  private final Stream requests;

  /** The open channels to the replica's partners. */
  private final Map<ReplicaId, End> channels = new LinkedHashMap<>();

  boolean diskCurrent;

  /** One end of a logging channel. */
  private final class End {
    private final Stream incoming =
        new Stream(world.queue, () -> this.other.replica().node.reaches(own.node));
    private End other;

    /**
     * The id of the replica that joins through this end, or null until this replica has accepted
     * it.
     */
    private ReplicaId id;

    void receive(Message message) {
      ObjLongConsumer<Replica> arrival = (to, now) -> onMessage(message, to, now);
      incoming.send(
          delay(),
          message instanceof Acknowledgement
              ? () -> own.deliver(arrival)
              : () -> own.deposit(arrival));
    }

    private void onMessage(Message message, Replica to, long now) {
      if (id == null && to.refusalOf(message).isEmpty()) {
        id = message.channel();
        channels.put(id, this);
        own.joined.put(id.text(), other.replica());
        if (message instanceof Message.Join) {
          other.replica().pairWith(own);
        } else {
          other.replica().primary = own;
        }
      }
      if (channels.get(id) == this) {
        to.onMessage(id, message, now);
      } else {
        other.onClosed();
      }
    }

    void onClosed() {
      incoming.send(delay(), () -> own.deposit((to, now) -> onEnd(to, now)));
    }

    private void onEnd(Replica to, long now) {
      if (channels.remove(id, this)) {
        to.onChannelClosed(id, "closed", now);
      }
    }

    DurableReplica replica() {
      return own;
    }
  }

  DurablePorts(DurableReplica own, SimRandom random) {
    this.own = own;
    this.world = own.world;
    this.random = random;
    requests =
        new Stream(world.queue, () -> own.process.runs() && !own.node.holdsVolumes(world.now()));
  }

  private long delay() {
    return random.between(
        30 * MICROSECOND, random.chance(3) ? 10 * MILLISECOND : 400 * MICROSECOND);
  }

  void connect(DurablePorts live) {
    End end = new End();
    end.id = ReplicaId.NONE;
    end.other = live.new End();
    end.other.other = end;
    channels.put(end.id, end);
  }

  /** A replica that cannot be reached lets the protocol's time run out. */
  @Override
  public void connect(Action.Connect wanted) {
    if (world.replicaAt(own.node, wanted.primary(), own.truth.name).orElse(null)
        instanceof DurableReplica winner) {
      connect(winner.ports);
      send(ReplicaId.NONE, wanted.first());
    }
  }

  @Override
  public void readHolder(MachineId machine) {
    own.readHolder()
        .listen(it -> own.deposit((to, now) -> to.onHolder(it, now)), own.process::fail);
  }

  /** Delivers what has waited for the end of a partition or a freeze. */
  void pump() {
    requests.pump();
    for (End channel : channels.values()) {
      channel.incoming.pump();
      channel.other.incoming.pump();
    }
  }

  /**
   * @param noticed false after a power cut
   */
  void disconnect(boolean noticed) {
    if (noticed) {
      channels.values().forEach(it -> it.other.onClosed());
    }
    channels.clear();
  }

  @Override
  public Durability durability() {
    return own.durability;
  }

  @Override
  public void send(ReplicaId id, Message message) {
    End channel = channels.get(id);
    if (channel == null) {
      return;
    }
    boolean lies = world.bugs.ofStores() == StoreBug.ACKNOWLEDGED_ON_RECEIPT;
    channel.other.receive(
        lies && message instanceof Acknowledgement it
            ? new Acknowledgement(it.receivedEnd(), it.executedCount(), true, it.obstacle())
            : message);
  }

  @Override
  public void sendHeartbeat(ReplicaId id, Heartbeat heartbeat) {
    End channel = channels.get(id);
    if (channel != null && own.node.deliversTo(channel.other.replica().node)) {
      DurableReplica other = channel.other.replica();
      world.queue.after(delay(), () -> other.deliver((to, now) -> to.onHeartbeat(heartbeat, now)));
    }
  }

  @Override
  public void closeChannel(ReplicaId id, String reason) {
    Optional.ofNullable(channels.remove(id)).ifPresent(it -> it.other.onClosed());
  }

  /** The main simulation covers flow control. */
  @Override
  public void readChannel(boolean enabled) {}

  @Override
  public boolean channelWritable(ReplicaId id) {
    return true;
  }

  @Override
  public void claimTerm(Action.ClaimTerm claim) {
    ask(claim.term(), claim.heir(), it -> own.deposit((to, now) -> to.onVerdict(it, now)));
  }

  @Override
  public void askArbiter(AskArbiter question) {
    ask(
        question.won(),
        question.heir(),
        it -> own.deposit((to, now) -> to.onArbiter(question, it, now)));
  }

  /**
   * @param term null for a probe
   */
  private void ask(Term term, ReplicaId heir, Consumer<Verdict> answer) {
    Duration timeout = world.durables.settings().questions().timeout();
    if (term != null) {
      own.claim(term.number(), heir, timeout).listen(answer, own.process::fail);
    } else if (world.arbiter.answers(own.node)) {
      own.process.after(delay(), () -> answer.accept(Verdict.WON));
    } else {
      own.process.after(timeout.toNanos(), () -> answer.accept(Verdict.UNKNOWN));
    }
  }

  @Override
  public void transmit(Output output) {
    own.onOutput(output);
  }

  @Override
  public void submit(DiskRequest request) {
    End channel = channels.get(ReplicaId.NONE);
    boolean copies = request.number() == -1 && channel != null;
    SimVolume source = copies ? channel.other.replica().disk.blocks : null;
    Runnable execution =
        () -> {
          if (copies) {
            own.disk.blocks.copy(source);
          }
          DiskAnswer answer = own.disk.blocks.answer(request);
          own.deposit((to, now) -> to.onInput(new Input.DiskAnswered(answer)));
        };
    requests.send(delay(), own.whileAlive(execution));
  }

  @Override
  public boolean canShareRuns() {
    return world.sharesRuns;
  }

  @Override
  public void beginSharedRun() {
    own.machine.duringNextRun(own::useSharedRun);
  }

  @Override
  public void endSharedRun() {
    own.machine.duringNextRun(null);
    own.useSharedRun();
  }

  @Override
  public void onDiskCurrent(long requests) {
    diskCurrent = true;
  }

  @Override
  public void milestone(Milestone milestone) {
    world.tell(own.process, "reports", milestone.kind(), milestone.detail());
    if (milestone.kind() == Milestone.Kind.LOG_REPLAYED) {
      world.log.count(Figure.TAKEOVERS);
    } else if (milestone.kind() == Milestone.Kind.PROTECTED) {
      world.log.count(Figure.BACKUPS);
    }
  }

  @Override
  public byte[] randomBytes(int count) {
    return random.bytes(count);
  }

  @Override
  public void stopGuestAt(long deadline) {
    own.stopGuestAt(deadline);
  }

  @Override
  public boolean networkConnected() {
    return true;
  }

  @Override
  public void showTerm(Term term) {}

  @Override
  public void announceAddress(byte[] gratuitousArp) {}

  @Override
  public void openDisk(Term term) {
    throw new Violation("a volume needs no term", term.toString());
  }
}
