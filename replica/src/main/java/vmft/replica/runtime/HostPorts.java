package vmft.replica.runtime;

import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.channel.netty.LogChannel;
import vmft.core.ByteRange;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry.OutputKind;
import vmft.log.MarkSink;
import vmft.packet.Contact;
import vmft.protocol.Action;
import vmft.protocol.Action.AskArbiter;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replica.Durability;
import vmft.replica.Milestone;
import vmft.replica.ReplicaPorts;
import vmft.replica.Tether;
import vmft.replica.Watchdog;

/** Connects a replica to the sockets, the console and the disk of a real host. */
final class HostPorts implements ReplicaPorts, AutoCloseable {
  private final Partners partners;
  private final World world;
  private final ReplicaAgent agent;
  private final ArbiterConnection arbiter;
  private final Consumer<Milestone> milestones;
  private final Runnable wake;
  private final NetworkOutput network;

  /** The last snapshot for a joining backup; null if there was none. */
  private ReadAhead reading;

  private volatile boolean diskCurrent;

  private final SecureRandom random = new SecureRandom();
  private final WallClock wallClock = new WallClock(System::nanoTime, Instant::now);

  /**
   * @param wake makes the replica take a turn
   */
  HostPorts(
      Partners partners,
      World world,
      ReplicaAgent agent,
      ArbiterConnection arbiter,
      Consumer<Milestone> milestones,
      Runnable wake) {
    this.partners = partners;
    this.world = world;
    this.agent = agent;
    this.arbiter = arbiter;
    this.milestones = milestones;
    this.wake = wake;
    this.network =
        new NetworkOutput(
            world.uplink(),
            note ->
                milestones.accept(
                    new Milestone(Milestone.Kind.of(note), System.nanoTime(), note.text())));
    partners.answerWith(world.answers());
  }

  @Override
  public void send(ReplicaId channel, Message message) {
    LogChannel open = partners.at(channel).flatMap(PartnerConnection::channel).orElse(null);
    if (open != null) {
      open.sendLater(message);
      agent.write(open::flush);
    }
  }

  @Override
  public void sendHeartbeat(ReplicaId channel, Heartbeat heartbeat) {
    partners.sendHeartbeat(channel, heartbeat);
  }

  @Override
  public void closeChannel(ReplicaId channel, String reason) {
    partners.at(channel).ifPresent(it -> it.close(reason));
  }

  @Override
  public void connect(Action.Connect wanted) {
    partners.connect(wanted);
  }

  @Override
  public void readChannel(boolean enabled) {
    partners.at(ReplicaId.NONE).ifPresent(it -> it.setReading(enabled));
  }

  @Override
  public boolean channelWritable(ReplicaId channel) {
    return partners
        .at(channel)
        .flatMap(PartnerConnection::channel)
        .map(LogChannel::isWritable)
        .orElse(true);
  }

  @Override
  public boolean hostKeepsUp() {
    return world.keepsUp().getAsBoolean();
  }

  @Override
  public MarkSink marks() {
    return world.marks();
  }

  @Override
  public Optional<Watchdog.Rules> watchdog() {
    return world.watchdog();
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
  public void claimTerm(Action.ClaimTerm claim) {
    arbiter.claim(claim);
  }

  @Override
  public void readHolder(MachineId machine) {
    arbiter.readHolder(machine);
  }

  @Override
  public void askArbiter(AskArbiter question) {
    arbiter.ask(question);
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
    network.flush(agent::write);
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
  public Contact contact() {
    return world.uplink().contact();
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

  /** Whether this backup's disk is current. Any thread may ask. */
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
    agent.stopGuestAt(deadline);
  }

  @Override
  public boolean canShareRuns() {
    return true;
  }

  @Override
  public void beginSharedRun() {
    agent.beginSharedRun();
  }

  @Override
  public void endSharedRun() {
    agent.endSharedRun();
  }

  @Override
  public void milestone(Milestone milestone) {
    milestones.accept(milestone);
  }
}
