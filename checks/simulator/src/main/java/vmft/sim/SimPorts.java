package vmft.sim;

import java.util.List;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.core.ByteRange;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry.OutputKind;
import vmft.nbd.Holder;
import vmft.protocol.Action;
import vmft.protocol.Action.AskArbiter;
import vmft.protocol.HaltCause;
import vmft.replay.Output;
import vmft.replica.Milestone;
import vmft.replica.ReplicaPorts;

/**
 * Connects a replica to the simulated world. The checkers see everything that passes here. Planted
 * bugs override single methods.
 */
class SimPorts implements ReplicaPorts {
  private final SimHost host;
  private final Role role;
  private final SimWorld world;
  private final SimRandom random;

  /** Asked last; claims go there, too. */
  private String arbiterServers = SimArbiter.SERVERS;

  SimPorts(SimHost host, SimRandom random) {
    this.host = host;
    this.role = host.role;
    this.world = host.world;
    this.random = random;
  }

  @Override
  public void send(ReplicaId channel, Message message) {
    host.act(() -> {
      world.checkers.messageSent(role, message);
      host.channel().send(role, message);
    });
  }

  @Override
  public void sendHeartbeat(ReplicaId channel, Heartbeat heartbeat) {
    host.act(() -> world.network.sendHeartbeat(role, heartbeat));
  }

  @Override
  public void closeChannel(ReplicaId channel, String reason) {
    host.act(() -> {
      world.checkers.channelClosed(role, reason);
      host.channel().close(role);
    });
  }

  @Override
  public void readChannel(boolean enabled) {
    host.act(() -> host.channel().read(role, enabled));
  }

  @Override
  public boolean channelWritable(ReplicaId channel) {
    return host.channel().writable(role);
  }

  @Override
  public void claimTerm(Action.ClaimTerm claim) {
    host.act(() -> {
      world.log.add(role, "claims a term", claim.term());
      world.arbiter.claim(host, arbiterServers, claim.term());
    });
  }

  @Override
  public void askArbiter(AskArbiter question) {
    arbiterServers = question.servers();
    host.act(() -> world.arbiter.ask(host, question));
  }

  @Override
  public void transmit(Output output) {
    host.act(() -> {
      world.checkers.outputReleased(role, output);
      if (output.kind() == OutputKind.FRAME) {
        world.network.fromHost(role, output.data());
      }
    });
  }

  @Override
  public void openDisk(Term term) {
    host.act(() -> {
      world.log.add(role, "opens the disk:", term);
      host.disk().open(new Holder(term, false));
    });
  }

  @Override
  public void submit(DiskRequest request) {
    host.act(() -> {
      world.checkers.diskRequestSent(role, request);
      host.disk().submit(request);
    });
  }

  @Override
  public void copyDiskAgain(List<ByteRange> ranges, DiskRequest flush) {
    host.act(() -> host.disk().copyAgain(ranges, flush));
  }

  @Override
  public boolean networkConnected() {
    return world.faults.reachesClients(role);
  }

  @Override
  public boolean diskReachable() {
    return !world.hasDisk() || world.faults.reachesDisk(role);
  }

  @Override
  public void onDiskCurrent(long requests) {
    if (world.hasDisk()) {
      host.act(() -> world.checkers.disk().becameCurrent(role));
    }
  }

  /** The simulated switch does not fence, because correctness must not depend on the switch. */
  @Override
  public void showTerm(Term term) {}

  @Override
  public void announceAddress(byte[] gratuitousArp) {
    host.act(() -> {
      world.log.add(role, "announces the machine's address", "");
      world.network.fromHost(role, gratuitousArp);
    });
  }

  @Override
  public byte[] randomBytes(int count) {
    return random.bytes(count);
  }

  @Override
  public void stopGuestAt(long deadline) {
    host.stopGuestAt(deadline);
  }

  @Override
  public boolean canShareRuns() {
    return host.sharesRuns();
  }

  @Override
  public void beginSharedRun() {
    host.machine().duringNextRun(host::useSharedRun);
  }

  @Override
  public void endSharedRun() {
    host.machine().duringNextRun(null);
    host.useSharedRun();
  }

  @Override
  public void milestone(Milestone milestone) {
    HaltCause cause = host.haltCause();
    host.act(() -> world.checkers.milestone(role, milestone, cause));
  }
}
