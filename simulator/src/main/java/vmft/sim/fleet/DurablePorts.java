package vmft.sim.fleet;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.time.Duration;
import java.util.function.Consumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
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

/** Connects a {@link DurableReplica} to its partner, the arbiter, its volume and the clients. */
final class DurablePorts implements ReplicaPorts {
  private final DurableReplica own;
  private final World world;
  private final SimRandom random;

  /** Requests to the volume. A joining backup's first one copies it. */
  private final Stream requests;

  /** Null without a partner. */
  private End channel;

  boolean diskCurrent;

  /** One end of a logging channel. */
  private final class End {
    private final Stream incoming =
        new Stream(world.queue, () -> this.other.replica().node.reaches(own.node));
    private End other;

    void receive(Message message) {
      incoming.send(delay(), () -> own.deposit((to, now) -> onMessage(message, to, now)));
    }

    private void onMessage(Message message, Replica to, long now) {
      if (channel != this && message instanceof Message.Join && to.refusalOf(message).isEmpty()) {
        channel = this;
        other.replica().pairWith(own);
      }
      if (channel == this) {
        to.onMessage(message, now);
      } else {
        other.onClosed();
      }
    }

    void onClosed() {
      incoming.send(delay(), () -> own.deposit((to, now) -> onEnd(to, now)));
    }

    private void onEnd(Replica to, long now) {
      if (channel == this) {
        channel = null;
        to.onChannelClosed("closed", now);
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
    channel = new End();
    channel.other = live.new End();
    channel.other.other = channel;
  }

  /** Delivers what has waited for the end of a partition or a freeze. */
  void pump() {
    requests.pump();
    if (channel != null) {
      channel.incoming.pump();
      channel.other.incoming.pump();
    }
  }

  /**
   * @param noticed false after a power cut
   */
  void disconnect(boolean noticed) {
    if (channel != null && noticed) {
      channel.other.onClosed();
    }
    channel = null;
  }

  @Override
  public Durability durability() {
    return own.durability;
  }

  @Override
  public void send(Message message) {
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
  public void sendHeartbeat(Heartbeat heartbeat) {
    if (channel != null && own.node.deliversTo(channel.other.replica().node)) {
      DurableReplica other = channel.other.replica();
      world.queue.after(delay(), () -> other.deposit((to, now) -> to.onHeartbeat(heartbeat, now)));
    }
  }

  @Override
  public void closeChannel(String reason) {
    disconnect(true);
  }

  /** The main simulation covers flow control. */
  @Override
  public void readChannel(boolean enabled) {}

  @Override
  public boolean channelWritable() {
    return true;
  }

  @Override
  public void claimTerm(Term term, boolean probeFirst) {
    ask(term, it -> own.deposit((to, now) -> to.onVerdict(it, now)));
  }

  @Override
  public void askArbiter(AskArbiter question) {
    ask(question.won(), it -> own.deposit((to, now) -> to.onArbiter(question, it, now)));
  }

  /**
   * @param term null for a probe
   */
  private void ask(Term term, Consumer<Verdict> answer) {
    Duration timeout = world.durables.settings().questions().timeout();
    if (term != null) {
      own.claim(term.number(), timeout).listen(answer, own.process::fail);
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
