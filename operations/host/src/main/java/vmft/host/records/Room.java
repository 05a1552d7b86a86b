package vmft.host.records;

import java.util.Optional;

/**
 * The space that one host's disk has for one machine.
 *
 * @param freeBytes of the disk
 * @param heldBytes that the machine's older copies take there, and that a new copy replaces
 */
public record Room(long freeBytes, long heldBytes) {
  /** What every copy leaves free, because the arbiter usually shares the disk. */
  public static final long RESERVE_BYTES = 64L << 20;

  /** Messages round to this, so that the host's report seldom changes. */
  private static final long STEP_MIB = 32;

  /**
   * What a new replica writes before it counts. A store begins with all of the memory.
   *
   * @param usedBytes of the volume
   */
  public static long neededBy(Blueprint machine, long usedBytes) {
    long volume = machine.volume().map(it -> Math.min(it.bytes(), usedBytes)).orElse(0L);
    return volume + (machine.isDurable() ? (long) machine.memoryMiB() << 20 : 0);
  }

  /** Whether a copy that has failed was probably stopped by the reserve. */
  public boolean isExhausted() {
    return freeBytes < 2 * RESERVE_BYTES;
  }

  public long totalBytes() {
    return freeBytes + heldBytes;
  }

  /**
   * Returns why a copy of this size does not fit, or empty if it does. The advice asks for enough
   * room to be protected afterwards.
   */
  public Optional<Obstacle> obstacleTo(long bytes) {
    if (bytes <= 0 || bytes + RESERVE_BYTES <= totalBytes()) {
      return Optional.empty();
    }
    long missing = bytes + (HostDisk.ENOUGH_MIB << 20) - totalBytes();
    long step = Math.max(STEP_MIB, Long.highestOneBit(missing >> 20) / 8);
    return Optional.of(
        new Obstacle(
            Obstacle.Kind.ROOM,
            "lacks room for its data; free %d MiB on that host's disk"
                .formatted(((missing >> 20) / step + 1) * step)));
  }
}
