package vmft.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.log.MarkSink;
import vmft.protocol.Action;
import vmft.protocol.Action.AskArbiter;
import vmft.replay.Output;

/** Ports that remember what went out, and take the rest for granted. */
public final class RecordedPorts implements ReplicaPorts {
  private final List<DiskRequest> submitted = new ArrayList<>();
  final List<Milestone> milestones = new ArrayList<>();
  MarkSink marks = MarkSink.NONE;
  boolean keepsUp = true;
  boolean channelWritable = true;
  boolean diskReachable = true;
  boolean canShareRuns;
  Durability durability = Durability.NONE;
  final List<Message> sent = new ArrayList<>();
  final List<Output> transmitted = new ArrayList<>();

  /** The host's wall clock at monotonic time 0; null if it has none. */
  Long wallClock;

  /** Numbers of the requests submitted since the last call. */
  List<Long> takeSubmitted() {
    return takeRequests().stream().map(DiskRequest::number).toList();
  }

  /** Requests submitted since the last call. */
  List<DiskRequest> takeRequests() {
    List<DiskRequest> taken = List.copyOf(submitted);
    submitted.clear();
    return taken;
  }

  @Override
  public void submit(DiskRequest request) {
    submitted.add(request);
  }

  @Override
  public boolean diskReachable() {
    return diskReachable;
  }

  @Override
  public void openDisk(Term term) {}

  @Override
  public void send(ReplicaId channel, Message message) {
    sent.add(message);
  }

  @Override
  public boolean canShareRuns() {
    return canShareRuns;
  }

  @Override
  public Durability durability() {
    return durability;
  }

  @Override
  public void sendHeartbeat(ReplicaId channel, Heartbeat heartbeat) {}

  @Override
  public void closeChannel(ReplicaId channel, String reason) {}

  @Override
  public void readChannel(boolean enabled) {}

  @Override
  public boolean channelWritable(ReplicaId channel) {
    return channelWritable;
  }

  @Override
  public MarkSink marks() {
    return marks;
  }

  @Override
  public boolean hostKeepsUp() {
    return keepsUp;
  }

  @Override
  public void claimTerm(Action.ClaimTerm claim) {}

  @Override
  public void askArbiter(AskArbiter question) {}

  @Override
  public void transmit(Output output) {
    transmitted.add(output);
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
  public OptionalLong wallClockAt(long now) {
    return wallClock == null ? OptionalLong.empty() : OptionalLong.of(wallClock + now);
  }

  @Override
  public byte[] randomBytes(int count) {
    return new byte[count];
  }

  @Override
  public void stopGuestAt(long deadline) {}

  @Override
  public void milestone(Milestone milestone) {
    milestones.add(milestone);
  }
}
