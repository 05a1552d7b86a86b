package vmft.sim;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.LogEntry.OutputKind;
import vmft.replay.Output;
import vmft.sim.Report.Figure;
import vmft.sim.SimClient.Command;
import vmft.sim.SimClient.ReplyFrame;
import vmft.sim.SimClient.RequestFrame;
import vmft.sim.SimStorage.BlockContent;

/**
 * One run of a durable machine's guest from its boot on, with its clients. Whatever has left the
 * machine must stay true, and the guest must read what it has written, wherever it continues.
 */
public final class GuestRun {
  private static final int CLIENTS = 2;

  /** Fleets run for minutes, so this guest's timer is slow. */
  private static final long TICK_PERIOD = 5_000_000; // 500 ms

  private final EventLog log;

  /** The volume at the boot; null without one. */
  private final BlockContent[] blocks;

  /**
   * The released outputs, by their index. An output that a power cut has kept back leaves a gap.
   */
  private final NavigableMap<Long, SimGuest.Stamp> released = new TreeMap<>();

  /** How often each client has been told that its counter went up. */
  private final long[] confirmed = new long[CLIENTS];

  /** Whether it has continued from an earlier state, because no further one was known. */
  private boolean rewound;

  /**
   * @param volume null without one
   */
  public GuestRun(EventLog log, SimVolume volume) {
    this.log = log;
    this.blocks = volume == null ? null : volume.blocks();
  }

  /**
   * A machine that is about to boot or to be restored.
   *
   * @param onChange learns of each write that the guest requests
   */
  public SimMachine newMachine(
      LongSupplier clock, SimRandom random, Consumer<DiskRequest> onChange) {
    DiskDevice disk =
        blocks == null ? null : new DiskDevice(Use.SEPARATE, new VolumeChecker(blocks, onChange));
    SimGuest guest = new SimGuest(false, false).tickingEvery(TICK_PERIOD);
    return new SimMachine(new SimMachine.Parts(guest, 8, clock, random, disk));
  }

  /** A client adds to a counter of its own, and repeats each request until it is answered. */
  public byte[] request(SimRandom random) {
    int client = random.below(CLIENTS);
    return new RequestFrame(client, confirmed[client], Command.ADD, client).encode();
  }

  /** How many answers the client with the fewest has got. */
  public long answers() {
    return LongStream.of(confirmed).min().orElseThrow();
  }

  public void onOutput(String host, Output output) {
    SimGuest.Stamp stamp = OutputChecker.stampOf(output);
    log.add(host + " releases", stamp.index(), stamp::toString);
    log.count(Figure.OUTPUTS);
    SimGuest.Stamp first = released.putIfAbsent(stamp.index(), stamp);
    Violation.unless(
        rewound || first == null || first.equals(stamp),
        "outputs continue the history that clients have seen",
        () -> "%s after %s".formatted(stamp, first));
    if (output.kind() == OutputKind.FRAME) {
      onReply(ReplyFrame.parse(output.data()).orElseThrow());
    }
  }

  private void onReply(ReplyFrame reply) {
    if (rewound) {
      confirmed[reply.client()]++;
      return;
    }
    Violation.unless(
        reply.value() == reply.sequence() + 1, "every confirmed write is there", reply::toString);
    if (reply.sequence() == confirmed[reply.client()]) {
      confirmed[reply.client()]++;
      log.count(Figure.REQUESTS);
    }
  }

  /** Whether a machine has produced every output that has left. */
  public boolean isCompleteIn(SimMachine machine) {
    if (rewound || released.isEmpty()) {
      return true;
    }
    SimGuest.Stamp last = released.lastEntry().getValue();
    List<Output> own = machine.produced;
    return own.size() > last.index()
        && OutputChecker.stampOf(own.get((int) last.index())).equals(last);
  }

  public boolean isRewound() {
    return rewound;
  }

  /** Ends the checks of what clients see. */
  public void rewind() {
    rewound = true;
  }
}
