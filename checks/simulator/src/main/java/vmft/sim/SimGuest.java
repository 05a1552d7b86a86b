package vmft.sim;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A minimal guest: a server with counters that clients increment, a periodic timer and a disk
 * workload. It hashes everything it reads and puts the hash into every output, so that an output
 * exposes a replica that consumed different inputs.
 *
 * <p>Each interrupt and each step of background work takes one block of one to eight instructions.
 */
final class SimGuest {
  static final int COUNTERS = 4;
  static final int MAX_CLIENTS = 4;
  private static final int MAX_BLOCK_LENGTH = 8;
  private static final int QUIET_BLOCK_LENGTH = 100;

  /** Actions to choose from, apart from the disk; most do nothing. */
  private static final int CHOICES = 24;

  /**
   * Part of every output and every write. It links them into a chain, so that a missing output, or
   * one from a diverged replica, is noticed.
   *
   * @param index number of earlier outputs
   * @param previous {@link #state} of the previous output; 0 for the first
   * @param state hash of everything the guest has read and written so far
   */
  record Stamp(long index, long previous, long state) {
    static final int BYTES = 3 * Long.BYTES;

    void put(ByteBuffer to) {
      to.putLong(index).putLong(previous).putLong(state);
    }

    static Stamp get(ByteBuffer from) {
      return new Stamp(from.getLong(), from.getLong(), from.getLong());
    }

    @Override
    public String toString() {
      return String.format("#%d (state %016x)", index, state);
    }
  }

  private final boolean spins;
  private final boolean quiet;
  private final long[] counters = new long[COUNTERS];
  private final long[] lastSequence = new long[MAX_CLIENTS];
  private final long[] lastValue = new long[MAX_CLIENTS];
  private final DiskWorkload disk = new DiskWorkload(this);
  private long tickPeriod = 100_000; // 10 ms
  private long hash = 1;
  private long outputs;
  private long lastStamp;
  private int work;

  /** Waits for the disk; null if none does. */
  private SimClient.RequestFrame onDisk;

  private boolean timerSet;

  /** The guest's health, or null for a guest without a supervisor, which is always well. */
  private Illness illness;

  /**
   * @param spins whether to compute when idle instead of waiting for an interrupt
   * @param quiet whether to serve clients and do nothing else
   */
  SimGuest(boolean spins, boolean quiet) {
    this.spins = spins;
    this.quiet = quiet;
    Arrays.fill(lastSequence, -1);
  }

  SimGuest tickingEvery(long ticks) {
    tickPeriod = ticks;
    return this;
  }

  SimGuest with(Illness health) {
    illness = health;
    return this;
  }

  boolean is(Illness.State state) {
    return illness != null && illness.state() == state;
  }

  void onReset() {
    Violation.unless(illness != null, "no living guest is reset", () -> "it has no illness");
    illness.onReset();
  }

  /** Length of the next block, in instructions. */
  int blockLength() {
    return quiet || (illness != null && illness.spins())
        ? QUIET_BLOCK_LENGTH
        : 1 + (int) Long.remainderUnsigned(hash, MAX_BLOCK_LENGTH);
  }

  void consume(long value) {
    hash = SimRandom.mix(hash * 31 + value);
  }

  void consume(byte[] values) {
    for (byte value : values) {
      consume(value);
    }
  }

  // ---- interrupts ------------------------------------------------------------------------------

  void onTimer(SimMachine machine) {
    long ticks = machine.readClock();
    consume(ticks);
    machine.setTimer(ticks + tickPeriod);
    work += 1 + below(4);
    if (illness != null) {
      illness.onTick(this, machine);
    }
  }

  void onFrame(SimMachine machine, byte[] frame) {
    for (byte value : frame) {
      hash = hash * 31 + value;
    }
    consume(frame.length);
    if (illness == null || illness.servesClients()) {
      SimClient.RequestFrame.parse(frame).ifPresent(request -> serve(machine, request));
    }
  }

  /** Executes each request once and answers every retry of the latest one. */
  private void serve(SimMachine machine, SimClient.RequestFrame request) {
    int client = request.client();
    if (request.sequence() > lastSequence[client]) {
      lastSequence[client] = request.sequence();
      if (request.command().usesDisk()) {
        onDisk = request;
        disk.access(machine, request.command() == SimClient.Command.APPEND);
        return;
      }
      lastValue[client] =
          switch (request.command()) {
            case ADD -> ++counters[request.counter()];
            case GET -> counters[request.counter()];
            case TOKEN -> set(request.counter(), machine.readSeed());
            case COUNT -> set(request.counter(), machine.count());
            case POWER_OFF, APPEND, READ -> 0;
          };
    }
    if (request.sequence() == lastSequence[client] && onDisk == null) {
      reply(machine, request);
    }
    if (request.command() == SimClient.Command.POWER_OFF) {
      machine.powerOff();
    }
  }

  private long set(int counter, long value) {
    counters[counter] = value;
    return value;
  }

  private void reply(SimMachine machine, SimClient.RequestFrame request) {
    SimClient.ReplyFrame reply =
        new SimClient.ReplyFrame(
            nextStamp(), request.client(), request.sequence(), lastValue[request.client()]);
    machine.sendFrame(reply.encode());
    if (illness != null) {
      illness.onAnswer();
    }
  }

  void report(SimMachine machine) {
    machine.sendFrame(new SimClient.ReplyFrame(nextStamp(), Illness.SUPERVISOR, 0, 0).encode());
  }

  void onConsoleByte(SimMachine machine, int value) {
    consume(value);
    print(machine);
  }

  void onDiskCompletion(SimMachine machine, DiskDevice.Completion completion) {
    disk.onCompletion(machine, completion);
    if (onDisk == null) {
      work++;
    } else {
      lastValue[onDisk.client()] = disk.lines(completion);
      reply(machine, onDisk);
      onDisk = null;
    }
  }

  // ---- background work -------------------------------------------------------------------------

  void onIdle(SimMachine machine) {
    if (!timerSet && !quiet) {
      timerSet = true;
      machine.setTimer(0);
    }
    if (illness != null && !illness.onIdle(this, machine)) {
      return;
    }
    if (work == 0 && !spins) {
      machine.waitForInterrupt();
      return;
    }
    if (quiet) {
      return;
    }
    work = Math.max(0, work - 1);
    consume(work);
    int choice = below(machine.hasDisk() ? CHOICES + DiskWorkload.CHOICES : CHOICES);
    if (choice >= CHOICES) {
      disk.act(machine, choice - CHOICES);
    } else {
      act(machine, choice);
    }
  }

  private void act(SimMachine machine, int choice) {
    switch (choice) {
      case 0 -> consume(machine.readClock());
      case 1 -> consume(machine.readSeed());
      case 2 -> {
        consume(machine.readClockRegister());
        consume(machine.readClockRegister());
      }
      case 3 -> machine.requestRandomBytes(1 + below(16));
      case 4 -> {
        if (!spins || below(16) == 0) {
          print(machine);
        }
      }
      case 5 -> {
        print(machine);
        consume(machine.readClock());
      }
      default -> {}
    }
  }

  void print(SimMachine machine) {
    print(machine, new byte[0]);
  }

  void print(SimMachine machine, byte[] afterStamp) {
    ByteBuffer text = ByteBuffer.allocate(Stamp.BYTES + afterStamp.length);
    nextStamp().put(text);
    machine.print(text.put(afterStamp).array());
  }

  private Stamp nextStamp() {
    consume(outputs);
    Stamp stamp = new Stamp(outputs, lastStamp, hash);
    outputs++;
    lastStamp = hash;
    return stamp;
  }

  /** Returns a pseudo-random number that depends only on what the guest has read. */
  int below(int bound) {
    return (int) Long.remainderUnsigned(SimRandom.mix(hash), bound);
  }

  /** Hash of everything read and written so far. */
  long hash() {
    return hash;
  }

  long stateHash() {
    long state = hash;
    state = state * 31 + Arrays.hashCode(counters);
    state = state * 31 + Arrays.hashCode(lastSequence);
    state = state * 31 + Arrays.hashCode(lastValue);
    state = state * 31 + disk.stateHash();
    return state * 31 + outputs + work;
  }
}
