package vmft.amd64;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.Stream;
import vmft.device.Device;
import vmft.device.StateWriter;

/** The local APICs of all harts as one device, and the messages that reach them. */
public final class LocalApics implements Device {
  // Fields that a command and an entry of the I/O APIC have in common
  private static final int FIXED = 0;
  private static final int LOWEST_PRIORITY = 1;
  private static final int NMI = 4;
  private static final int LOGICAL = 1 << 11;

  /** The destination that addresses all harts. */
  static final int EVERYONE = -1;

  /** What the APICs need of their board. */
  public interface Wires {
    /** Returns the guest's time. The engine records each reading. */
    long readClock();

    /** Ends the run soon, because a deadline has moved or another hart may have become ready. */
    void askForStop();

    /** Reports that a hart has ended a level-triggered interrupt. */
    void endLevelInterrupt(int vector);
  }

  private final LocalApic[] apics;
  private final Wires wires;

  public LocalApics(int harts, Wires wires) {
    this.wires = wires;
    apics = new LocalApic[harts];
    Arrays.setAll(apics, id -> new LocalApic(id, this));
  }

  public LocalApic of(int hart) {
    return apics[hart];
  }

  long readClock() {
    return wires.readClock();
  }

  void askForStop() {
    wires.askForStop();
  }

  void endLevelInterrupt(int vector) {
    wires.endLevelInterrupt(vector);
  }

  /** Sends what a hart has written to its command register. INIT and startup have no effect. */
  void sendCommand(int sender, int command, int destination) {
    int harts =
        switch (command >> 18 & 3) {
          case 0 -> addressed(command, destination);
          case 1 -> 1 << sender;
          case 2 -> EVERYONE;
          default -> ~(1 << sender);
        };
    deliver(command, harts, false);
  }

  /** Sends an interrupt of the I/O APIC. */
  void send(int message, int destination, boolean level) {
    deliver(message, addressed(message, destination), level);
  }

  /** The set of harts that a destination means. All are in the first cluster. */
  private int addressed(int message, int destination) {
    if (destination == EVERYONE) {
      return EVERYONE;
    }
    if ((message & LOGICAL) != 0) {
      return destination >>> 16 == 0 ? destination : 0;
    }
    return destination >= 0 && destination < apics.length ? 1 << destination : 0;
  }

  private void deliver(int message, int harts, boolean level) {
    int mode = message >> 8 & 7;
    int chosen = mode == LOWEST_PRIORITY ? Integer.lowestOneBit(harts) : harts;
    for (int i = 0; i < apics.length; i++) {
      if ((chosen >> i & 1) != 0 && mode == NMI) {
        apics[i].requestNmi();
      } else if ((chosen >> i & 1) != 0 && (mode == FIXED || mode == LOWEST_PRIORITY)) {
        apics[i].request(message & 0xff, level);
      }
    }
    if (apics.length > 1) {
      askForStop();
    }
  }

  /** Guest time at which the next timer expires; negative if none will. */
  long deadline() {
    long first = -1;
    for (LocalApic apic : apics) {
      first = Long.compareUnsigned(apic.deadline(), first) < 0 ? apic.deadline() : first;
    }
    return first;
  }

  /** Applies the event that guest time has reached the deadline. */
  void expire() {
    long first = deadline();
    for (LocalApic apic : apics) {
      if (first >= 0 && apic.deadline() == first) {
        apic.expire();
      }
    }
  }

  /** Returns 0, because the APICs have no registers in memory. */
  @Override
  public long read(int offset, int size) {
    return 0;
  }

  @Override
  public void write(int offset, int size, long value) {}

  @Override
  public void reset() {
    Stream.of(apics).forEach(LocalApic::reset);
  }

  @Override
  public void save(StateWriter out) {
    Stream.of(apics).forEach(apic -> apic.save(out));
  }

  @Override
  public void restore(ByteBuffer in) {
    Stream.of(apics).forEach(apic -> apic.restore(in));
  }
}
