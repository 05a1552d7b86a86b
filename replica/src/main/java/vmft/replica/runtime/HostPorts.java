package vmft.replica.runtime;

import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.core.ByteRange;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry.OutputKind;
import vmft.protocol.Action.AskArbiter;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replica.Durability;
import vmft.replica.Milestone;
import vmft.replica.ReplicaPorts;
import vmft.replica.Tether;

/** Connects a replica to the sockets, the console and the disk of a real host. */
final class HostPorts implements ReplicaPorts, AutoCloseable {
  private final PartnerConnection partner;
  private final World world;
  private final Alarm alarm;
  private final BiConsumer<Term, Boolean> claim;
  private final Consumer<AskArbiter> ask;
  private final Consumer<Milestone> milestones;
  private final Runnable wake;
  private final NetworkOutput network;

  /** The last snapshot for a joining backup; null if there was none. */
  private ReadAhead reading;

  private volatile boolean diskCurrent;

  private final SecureRandom random = new SecureRandom();
  private final WallClock wallClock = new WallClock(System::nanoTime, Instant::now);

  /**
   * @param alarm stops the running guest
   * @param claim claims a term and deposits the verdict
   * @param ask asks the arbiter and deposits the answer
   * @param wake makes the replica take a turn
   */
  HostPorts(
      PartnerConnection partner,
      World world,
      Alarm alarm,
      BiConsumer<Term, Boolean> claim,
      Consumer<AskArbiter> ask,
      Consumer<Milestone> milestones,
      Runnable wake) {
    this.partner = partner;
    this.world = world;
    this.alarm = alarm;
    this.claim = claim;
    this.ask = ask;
    this.milestones = milestones;
    this.wake = wake;
    this.network =
        new NetworkOutput(
            world.uplink(),
            note ->
                milestones.accept(
                    new Milestone(Milestone.Kind.of(note), System.nanoTime(), note.text())));
    partner.answerWith(world.answers());
  }

  @Override
  public void send(Message message) {
    partner.send(message);
  }

  @Override
  public void sendHeartbeat(Heartbeat heartbeat) {
    partner.sendHeartbeat(heartbeat);
  }

  @Override
  public void closeChannel(String reason) {
    partner.closeChannel(reason);
  }

  @Override
  public void readChannel(boolean enabled) {
    partner.setReading(enabled);
  }

  @Override
  public boolean channelWritable() {
    return partner.isWritable();
  }

  @Override
  public boolean hostKeepsUp() {
    return world.keepsUp().getAsBoolean();
  }

  @Override
  public Tether tether() {
    return world.tether();
  }

  @Override
  public Durability durability() {
    return world.durability();
  }

  @Override
  public MachineSnapshot readAhead(MachineSnapshot snapshot) {
    reading = new ReadAhead(snapshot, wake);
    return reading;
  }

  @Override
  public void close() {
    if (reading != null) {
      reading.close();
    }
  }

  @Override
  public void claimTerm(Term term, boolean probeFirst) {
    claim.accept(term, probeFirst);
  }

  @Override
  public void askArbiter(AskArbiter question) {
    ask.accept(question);
  }

  @Override
  public void transmit(Output output) {
    switch (output.kind()) {
      case FRAME, LARGE_FRAME -> network.transmit(output);
      case CONSOLE -> world.console().write(output.data());
      case DISK -> throw new IllegalStateException("disk requests are submitted: " + output);
    }
  }

  @Override
  public void flushOutputs() {
    network.flush();
  }

  /** Keeps the console history in step, for consoles that move to this replica after a takeover. */
  @Override
  public void transmittedByPrimary(Output output) {
    if (output.kind() == OutputKind.CONSOLE) {
      world.console().writtenElsewhere(output.data());
    }
  }

  @Override
  public long consoleWritten() {
    return world.console().written();
  }

  @Override
  public byte[] consoleOutput() {
    return world.console().recent();
  }

  @Override
  public void continueConsole(long written, byte[] output) {
    world.console().continueAt(written - output.length);
    world.console().writtenElsewhere(output);
  }

  @Override
  public boolean networkConnected() {
    return world.uplink().isConnected();
  }

  @Override
  public boolean diskReachable() {
    return world.disk().map(DiskLink::isReachable).orElse(true) && !diskSick();
  }

  @Override
  public boolean diskSick() {
    return world.disk().isPresent() && world.disk().get().isSick();
  }

  @Override
  public void onDiskCurrent(long requests) {
    world.disk().ifPresent(disk -> disk.onCurrent(requests));
    diskCurrent = true;
  }

  /** For any thread. */
  boolean isDiskCurrent() {
    return diskCurrent;
  }

  void onMachineSaved() {
    world.disk().ifPresent(DiskLink::onMachineSaved);
  }

  @Override
  public void showTerm(Term term) {
    world.uplink().showTerm(term);
  }

  @Override
  public void announceAddress(byte[] gratuitousArp) {
    world.uplink().send(gratuitousArp);
  }

  @Override
  public void openDisk(Term term) {
    disk().open(term);
  }

  @Override
  public void submit(DiskRequest request) {
    disk().submit(request);
  }

  @Override
  public void copyDiskAgain(List<ByteRange> ranges, DiskRequest flush) {
    disk().copyAgain(ranges, flush);
  }

  private DiskLink disk() {
    return world.disk().orElseThrow(() -> new IllegalStateException("no remote disk"));
  }

  @Override
  public OptionalLong wallClockAt(long now) {
    return wallClock.at(now);
  }

  @Override
  public byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  @Override
  public void stopGuestAt(long deadline) {
    alarm.setTo(deadline);
  }

  @Override
  public void milestone(Milestone milestone) {
    milestones.accept(milestone);
  }
}
