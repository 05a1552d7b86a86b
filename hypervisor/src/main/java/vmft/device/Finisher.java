package vmft.device;

import java.nio.ByteBuffer;

/** The SiFive test finisher: one register that powers the machine off or resets it. */
public final class Finisher implements Device {
  public static final int PASS = 0x5555;
  public static final int RESET = 0x7777;
  private static final int FAIL = 0x3333;

  /** What the guest can request. */
  public enum Kind {
    NONE,
    POWER_OFF,
    /** Reboot from the guest image. */
    RESET,
    /** Reset, and start the kernel that a boot loader has given the board. That is no reboot. */
    NEXT_KERNEL
  }

  /**
   * @param exitCode 0 for success, 1 to 65535 for a failure that the guest reports
   */
  public record Request(Kind kind, int exitCode) {
    public static final Request NONE = new Request(Kind.NONE, 0);
  }

  private Request request = Request.NONE;

  /** Returns the pending request and clears it. */
  public Request takeRequest() {
    Request taken = request;
    request = Request.NONE;
    return taken;
  }

  /** Has the same effect as a write to the register. */
  public void request(Kind kind, int exitCode) {
    request = new Request(kind, exitCode);
  }

  @Override
  public long read(int offset, int size) {
    return 0;
  }

  @Override
  public void write(int offset, int size, long value) {
    if (offset != 0 || size != 2 && size != 4) {
      return;
    }
    switch ((int) value & 0xffff) {
      case PASS -> request(Kind.POWER_OFF, 0);
      case FAIL -> request(Kind.POWER_OFF, (int) (value >>> 16) & 0xffff);
      case RESET -> request(Kind.RESET, 0);
      default -> {}
    }
  }

  @Override
  public boolean needsService() {
    return request.kind() != Kind.NONE;
  }

  @Override
  public void reset() {
    request = Request.NONE;
  }

  /** Writes nothing: the machine carries out a request at the stop that follows it. */
  @Override
  public void save(StateWriter out) {}

  @Override
  public void restore(ByteBuffer in) {
    reset();
  }
}
