package vmft.library;

import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Supplier;
import vmft.api.Device;
import vmft.api.MachineException;
import vmft.api.MachineException.Reason;
import vmft.api.Memory;
import vmft.device.StateWriter;
import vmft.engine.GuestMemory;
import vmft.machine.PlatformBus;

/** Connects a program's device to the bus, so that it acts at the same counts in every replay. */
final class CustomDevice implements vmft.device.Device {
  /** 32 such states fit into a snapshot. */
  private static final int MAX_STATE_BYTES = 1 << 20;

  /** A device as the program has added it. */
  record Added(String name, Device device) implements PlatformBus.Plug {
    Added {
      Objects.requireNonNull(name, "compatible");
      Objects.requireNonNull(device, "device");
    }

    @Override
    public vmft.device.Device connect(InterruptLine interrupt, GuestMemory memory) {
      return new CustomDevice(this, interrupt, memory);
    }
  }

  private final String name;
  private final Device device;
  private final InterruptLine interrupt;
  private final GuestMemory memory;
  private final Memory.Writable ram = new Ram.ForDevice(this::memoryWhileWorking);

  /**
   * The device's state at power-on. It is null until the guest first accesses the device, or the
   * machine saves or restores it.
   */
  private byte[] powerOnState;

  private boolean high;

  /** The thread that is in {@link Device#work}, or null. No other may access memory. */
  private volatile Thread worker;

  /**
   * Whether the device has work. Only the guest's accesses set this, because the machine also stops
   * where the guest has no say.
   */
  private boolean hasWork;

  /** Thrown at the next stop, because an engine cannot abandon an instruction. */
  private MachineException failure;

  private CustomDevice(Added added, InterruptLine interrupt, GuestMemory memory) {
    this.name = added.name;
    this.device = added.device;
    this.interrupt = interrupt;
    this.memory = memory;
  }

  private GuestMemory memoryWhileWorking() {
    if (!Thread.currentThread().equals(worker)) {
      throw new IllegalStateException(
          "a device may access memory only in its method work, on that thread");
    }
    return memory;
  }

  /** Calls the device unless it has failed. Returns {@code otherwise} if it fails. */
  private <T> T call(Supplier<T> method, T otherwise) {
    try {
      if (failure == null) {
        if (powerOnState == null) {
          powerOnState = state();
          high = device.interrupt();
        }
        return method.get();
      }
    } catch (Throwable e) { // nothing may unwind through the engine
      failure = new MachineException(Reason.DEVICE_FAILED, "device " + name + " failed: " + e, e);
    }
    return otherwise;
  }

  private void call(Runnable method) {
    call(
        () -> {
          method.run();
          return 0;
        },
        0);
  }

  private void requireNoFailure() {
    if (failure != null) {
      throw failure;
    }
  }

  private byte[] state() {
    byte[] state = Objects.requireNonNull(device.save(), "save returned null");
    if (state.length > MAX_STATE_BYTES) {
      throw new IllegalStateException(
          "expected a state of at most 1 MiB, found " + state.length + " bytes");
    }
    return state.clone();
  }

  @Override
  public long read(int offset, int size) {
    int value = call(() -> device.read(offset, size), 0);
    call(this::afterAccess);
    return value & (1L << 8 * size) - 1;
  }

  @Override
  public void write(int offset, int size, long value) {
    call(() -> device.write(offset, size, (int) value));
    call(this::afterAccess);
  }

  private void afterAccess() {
    hasWork |= device.hasWork();
    updateInterrupt();
  }

  private void updateInterrupt() {
    boolean level = device.interrupt();
    if (level != high) {
      high = level;
      interrupt.set(level);
    }
  }

  @Override
  public boolean needsService() {
    return hasWork || failure != null;
  }

  @Override
  public void service() {
    hasWork = false;
    worker = Thread.currentThread();
    call(() -> device.work(ram));
    worker = null;
    call(this::updateInterrupt);
    requireNoFailure();
  }

  @Override
  public void reset() {
    call(() -> returnTo(powerOnState.clone()));
    requireNoFailure();
  }

  @Override
  public void save(StateWriter out) {
    byte[] state = call(this::state, null);
    requireNoFailure();
    out.putInt(state.length).putBytes(state);
  }

  @Override
  public void restore(ByteBuffer in) {
    byte[] state = new byte[Math.min(in.getInt(), in.remaining() + 1)];
    in.get(state);
    call(() -> returnTo(state));
    requireNoFailure();
  }

  private void returnTo(byte[] state) {
    device.restore(state);
    hasWork = false;
    high = device.interrupt();
  }
}
