package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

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
import vmft.tas.TestAndSet.Verdict;

/** Connects a {@link StoreReplica} to its partner, the arbiter, its volume and the clients. */
final class StorePorts implements ReplicaPorts {
  private final StoreReplica own;
  private final StoreSimulation world;
  private final SimRandom random;

  /** Requests to the volume. A joining backup's first one copies it. */
  private final Stream requests;

  /** Null without a partner. */
  private End channel;

  boolean diskCurrent;

  /** One end of a logging channel. */
  private final class End {
    private final Stream incoming = new Stream(world.time, () -> true);
    private End other;

    void receive(Message message) {
      incoming.send(delay(), () -> own.deposit((to, now) -> onMessage(message, to, now)));
    }

    private void onMessage(Message message, Replica to, long now) {
      if (channel != this && message instanceof Message.Join && to.refusalOf(message).isEmpty()) {
        channel = this;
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

    StoreReplica replica() {
      return own;
    }
  }

  StorePorts(StoreReplica own, SimRandom random) {
    this.own = own;
    this.world = own.host.world;
    this.random = random;
    requests = new Stream(world.time, () -> true);
  }

  private long delay() {
    return random.between(
        30 * MICROSECOND, random.chance(3) ? 10 * MILLISECOND : 400 * MICROSECOND);
  }

  void connect(StorePorts live) {
    channel = new End();
    channel.other = live.new End();
    channel.other.other = channel;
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
    boolean lies = world.bug == StoreBug.ACKNOWLEDGED_ON_RECEIPT;
    channel.other.receive(
        lies && message instanceof Acknowledgement it
            ? new Acknowledgement(it.receivedEnd(), it.executedCount(), true, it.obstacle())
            : message);
  }

  @Override
  public void sendHeartbeat(Heartbeat heartbeat) {
    if (channel != null) {
      StoreReplica other = channel.other.replica();
      world.time.after(delay(), () -> other.deposit((to, now) -> to.onHeartbeat(heartbeat, now)));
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
    world.arbiter.claim(
        term.number(), own.claim, it -> own.deposit((to, now) -> to.onVerdict(it, now)));
  }

  @Override
  public void askArbiter(AskArbiter question) {
    Consumer<Verdict> answer = it -> own.deposit((to, now) -> to.onArbiter(question, it, now));
    if (question.won() == null) {
      world.arbiter.probe(answer);
    } else {
      world.arbiter.claim(question.won().number(), own.claim, answer);
    }
  }

  @Override
  public void transmit(Output output) {
    world.onOutput(own, output);
  }

  @Override
  public void submit(DiskRequest request) {
    boolean copies = request.number() == -1 && channel != null;
    SimVolume source = copies ? channel.other.replica().host.volume : null;
    Runnable execution =
        () -> {
          if (copies) {
            own.host.volume.copy(source);
          }
          DiskAnswer answer = own.host.volume.answer(request);
          own.deposit((to, now) -> to.onInput(new Input.DiskAnswered(answer)));
        };
    requests.send(delay(), own.alive(execution));
  }

  @Override
  public void onDiskCurrent() {
    diskCurrent = true;
  }

  @Override
  public void milestone(Milestone milestone) {
    world.log.add(own.host.name + " reports", 0, milestone.kind() + " " + milestone.detail());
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
  public long consoleWritten() {
    return 0;
  }

  @Override
  public byte[] consoleOutput() {
    return new byte[0];
  }

  @Override
  public void continueConsole(long written, byte[] output) {}

  @Override
  public void transmittedByPrimary(Output output) {}

  @Override
  public void showTerm(Term term) {}

  @Override
  public void announceAddress(byte[] gratuitousArp) {}

  @Override
  public void openDisk(Term term) {
    throw new Violation("a volume needs no term", term.toString());
  }
}
