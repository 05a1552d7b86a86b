package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import vmft.core.Note;
import vmft.device.Device;
import vmft.device.StateWriter;
import vmft.engine.GuestMemory;

/**
 * A virtio device behind the MMIO transport (§4.2), or a {@link VirtioPci}. This class handles
 * feature negotiation, queue setup and interrupts. Subclasses serve the queues.
 *
 * <p>Like QEMU, it tolerates drivers that skip parts of the negotiation.
 *
 * <p>If a queue is malformed, the device sets {@code DEVICE_NEEDS_RESET}, raises the configuration
 * interrupt and stops working until the driver resets it (§2.1.2). The operator learns why.
 *
 * <p>A device does a few MiB of work at one stop and postpones the rest, so a guest cannot keep its
 * replica busy. Image disks postpone everything until the host has read the data. Postponed work
 * follows after all events of a count, before the next instruction.
 */
public abstract class VirtioDevice implements Device {
  // Registers
  static final int MAGIC_VALUE = 0x000;
  static final int VERSION = 0x004;
  static final int DEVICE_ID = 0x008;
  static final int VENDOR_ID = 0x00c;
  static final int DEVICE_FEATURES = 0x010;
  static final int DEVICE_FEATURES_SELECT = 0x014;
  static final int DRIVER_FEATURES = 0x020;
  static final int DRIVER_FEATURES_SELECT = 0x024;
  static final int LEGACY_PAGE_SIZE = 0x028;
  static final int QUEUE_SELECT = 0x030;
  static final int QUEUE_SIZE_MAX = 0x034;
  static final int QUEUE_SIZE = 0x038;
  static final int LEGACY_QUEUE_ALIGNMENT = 0x03c;
  static final int LEGACY_QUEUE_PAGE = 0x040;
  static final int QUEUE_READY = 0x044;
  static final int QUEUE_NOTIFY = 0x050;
  static final int INTERRUPT_STATUS = 0x060;
  static final int INTERRUPT_ACKNOWLEDGE = 0x064;
  static final int STATUS = 0x070;
  static final int QUEUE_DESCRIPTORS = 0x080;
  static final int QUEUE_DRIVER = 0x090;
  static final int QUEUE_DEVICE = 0x0a0;
  static final int SHARED_MEMORY_LENGTH = 0x0b0;
  static final int SHARED_MEMORY_BASE_HIGH = 0x0bc;
  static final int CONFIG = 0x100;

  private static final long MAGIC = 0x7472_6976; // "virt"
  private static final long VENDOR = 0x554d_4551; // "QEMU", which some drivers insist on
  private static final long NO_SHARED_MEMORY = 0xffff_ffffL;

  // Bits of the device status (§2.1)
  static final int DRIVER_OK = 0x04;
  static final int FEATURES_OK = 0x08;
  static final int NEEDS_RESET = 0x40;

  // Bits of the interrupt status
  private static final int USED_BUFFER = 1;
  private static final int CONFIGURATION_CHANGE = 2;

  private static final long FEATURE_INDIRECT_DESCRIPTORS = 1L << 28;
  private static final long FEATURE_VERSION_1 = 1L << 32;
  private static final int DEFAULT_QUEUE_ALIGNMENT = 4096;

  /**
   * What a device does at one stop, as {@linkplain Virtqueue.Chain#cost bytes to copy}: some
   * milliseconds. The replica cannot send heartbeats meanwhile, and each of a guest's requests may
   * name all of RAM.
   */
  static final int MAX_WORK_PER_STOP = 4 << 20;

  /** The names of the kinds of devices, by device ID. */
  private static final Map<Integer, String> NAMES =
      Map.of(
          1,
          "network card",
          2,
          "disk",
          3,
          "console",
          4,
          "entropy source",
          5,
          "balloon",
          8,
          "SCSI controller");

  /**
   * What a device is plugged into.
   *
   * @param memory for DMA
   * @param legacy whether the transport is version 1, from before virtio 1.0 (§4.2.4)
   * @param notes takes lines for the operator, which are no part of the machine's state
   */
  public record Slot(
      InterruptLine interrupt, GuestMemory memory, boolean legacy, Consumer<Note> notes) {
    /** A slot of a machine without an operator. */
    public Slot(InterruptLine interrupt, GuestMemory memory, boolean legacy) {
      this(interrupt, memory, legacy, note -> {});
    }
  }

  /** The guest's RAM, which the device accesses by DMA. */
  final GuestMemory memory;

  private final int deviceId;
  private final long offeredFeatures;
  private final InterruptLine interrupt;
  private final boolean legacy;
  private final Consumer<Note> notes;
  private final List<Virtqueue> queues;
  private long acceptedFeatures;
  private int deviceFeaturesSelect;
  private int driverFeaturesSelect;
  private int queueSelect;
  private int interruptStatus;
  private int status;
  private long legacyPageSize;
  private long legacyQueueAlignment = DEFAULT_QUEUE_ALIGNMENT;

  // Work for the next stop, so not part of the state.
  private int notified;
  private boolean broken;

  /** What {@link #serveEach} has done so far; see {@link #MAX_WORK_PER_STOP}. */
  private long work;

  /**
   * @param features offered in addition to those of the transport
   */
  VirtioDevice(int deviceId, long features, Slot slot, int queueCount) {
    this.memory = slot.memory;
    this.deviceId = deviceId;
    this.offeredFeatures =
        features | FEATURE_INDIRECT_DESCRIPTORS | (slot.legacy ? 0 : FEATURE_VERSION_1);
    this.interrupt = slot.interrupt;
    this.legacy = slot.legacy;
    this.notes = slot.notes;
    this.queues =
        Stream.generate(() -> new Virtqueue(memory, () -> accepted(FEATURE_INDIRECT_DESCRIPTORS)))
            .limit(queueCount)
            .toList();
  }

  /** Processes the requests in a queue that the driver has notified. */
  abstract void serve(Virtqueue queue) throws MalformedQueueException;

  /** What a notification leads to. Some devices postpone all of their work. */
  void onNotified(Virtqueue queue) throws MalformedQueueException {
    serve(queue);
  }

  /** Serves one request. */
  @FunctionalInterface
  interface Server {
    /**
     * @return false to stop here
     */
    boolean serve(Virtqueue.Chain request) throws MalformedQueueException;
  }

  /**
   * Serves the requests that are available now, and postpones those that are too much for one stop.
   * Reads their number first, because a request can overwrite it.
   */
  final void serveEach(Virtqueue queue, Server server) throws MalformedQueueException {
    queue.setPostponed(false);
    work = 0;
    for (int left = queue.available(); left > 0; left--) {
      if (work >= MAX_WORK_PER_STOP) {
        queue.setPostponed(true);
        return;
      }
      Virtqueue.Chain request = queue.peek(0);
      work += request.cost();
      if (!server.serve(request)) {
        return;
      }
    }
  }

  /** Counts work that a request causes beyond its {@linkplain Virtqueue.Chain#cost cost}. */
  final void addWork(long bytes) {
    work += bytes;
  }

  /** The byte at an offset into the device-specific configuration space; 0 beyond its end. */
  int readConfig(int offset) {
    return 0;
  }

  final Virtqueue queue(int index) {
    return queues.get(index);
  }

  /** Whether the driver has finished its setup and the device is not broken. */
  final boolean live() {
    return working() && (status & DRIVER_OK) != 0;
  }

  /**
   * Whether the device serves requests. Like QEMU, it does so before the driver has finished its
   * setup, because many old drivers already read the disk then (§3.1.2).
   */
  final boolean working() {
    return (status & NEEDS_RESET) == 0;
  }

  /** Whether the driver follows virtio 1.0 or later. Data formats may depend on it. */
  final boolean modern() {
    return (acceptedFeatures & FEATURE_VERSION_1) != 0;
  }

  /** Whether the driver uses these features. */
  final boolean accepted(long features) {
    return (acceptedFeatures & features) == features;
  }

  /** Work on queues that may turn out to be malformed. */
  @FunctionalInterface
  interface QueueWork {
    void run() throws MalformedQueueException;
  }

  /** Does the work and then notifies the driver of used buffers. */
  final void perform(QueueWork work) {
    try {
      work.run();
    } catch (MalformedQueueException e) {
      explain(e);
      fail();
    }
    for (Virtqueue queue : queues) {
      if (queue.takeInterrupt()) {
        raise(USED_BUFFER);
      }
    }
  }

  private void explain(MalformedQueueException cause) {
    if ((status & NEEDS_RESET) == 0 && !broken) {
      String text =
          "virtio %s stopped until the guest resets it: %s"
              .formatted(NAMES.get(deviceId), cause.getMessage());
      notes.accept(new Note(Note.Kind.DEVICE_STOPPED, text));
    }
  }

  private void fail() {
    status |= NEEDS_RESET;
    queues.forEach(queue -> queue.setPostponed(false));
    if ((status & DRIVER_OK) != 0) {
      raise(CONFIGURATION_CHANGE);
    }
  }

  private void raise(int cause) {
    interruptStatus |= cause;
    updateInterrupt();
  }

  private void updateInterrupt() {
    interrupt.set(interruptStatus != 0);
  }

  @Override
  public boolean needsService() {
    return notified != 0 || broken;
  }

  @Override
  public void service() {
    if (broken) {
      broken = false;
      fail();
    }
    for (int index = 0; index < queues.size(); index++) {
      if ((notified & 1 << index) != 0 && working()) {
        Virtqueue queue = queues.get(index);
        perform(() -> onNotified(queue));
      }
    }
    notified = 0;
  }

  /**
   * Whether {@link #service} has postponed work that is too much for one stop, or that needs data
   * from the host's storage. It is part of the device's state.
   */
  public final boolean hasPostponed() {
    for (Virtqueue queue : queues) {
      if (queue.postponed()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Gets ready for {@link #servicePostponed}. Changes no state.
   *
   * @return false if the host needs more time; call it again then
   */
  public boolean preparePostponed() {
    return true;
  }

  /** Does the next part of the postponed work. */
  public final void servicePostponed() {
    for (Virtqueue queue : queues) {
      if (queue.postponed()) {
        perform(() -> serve(queue));
      }
    }
  }

  @Override
  public long read(int offset, int size) {
    if (offset >= CONFIG) {
      long value = 0;
      for (int i = size - 1; i >= 0; i--) {
        value = value << 8 | readConfig(offset - CONFIG + i);
      }
      return value;
    }
    return size == 4 ? readRegister(offset) : 0;
  }

  @Override
  public OptionalLong peek(int offset, int size) {
    return OptionalLong.of(read(offset, size));
  }

  private long readRegister(int offset) {
    if (offset >= SHARED_MEMORY_LENGTH && offset <= SHARED_MEMORY_BASE_HIGH) {
      return NO_SHARED_MEMORY;
    }
    return switch (offset) {
      case MAGIC_VALUE -> MAGIC;
      case VERSION -> legacy ? 1 : 2;
      case DEVICE_ID -> deviceId;
      case VENDOR_ID -> VENDOR;
      case DEVICE_FEATURES ->
          deviceFeaturesSelect >>> 1 == 0
              ? Device.word(offeredFeatures, deviceFeaturesSelect == 1)
              : 0;
      case QUEUE_SIZE_MAX -> queueExists() ? Virtqueue.MAX_SIZE : 0;
      case QUEUE_READY -> queueExists() && queue(queueSelect).ready() ? 1 : 0;
      case LEGACY_QUEUE_PAGE ->
          queueExists() && queue(queueSelect).ready()
              ? Device.word(queue(queueSelect).descriptorTable() / legacyPageSize(), false)
              : 0;
      case INTERRUPT_STATUS -> interruptStatus;
      case STATUS -> status;
      default -> 0; // includes CONFIG_GENERATION: the configuration never changes
    };
  }

  /** What the driver has written to a register that only PCI lets it read again. */
  final long readBack(int offset) {
    Virtqueue queue = queueExists() ? queue(queueSelect) : null;
    boolean high = (offset & 4) != 0;
    return switch (offset) {
      case DEVICE_FEATURES_SELECT -> Integer.toUnsignedLong(deviceFeaturesSelect);
      case DRIVER_FEATURES_SELECT -> Integer.toUnsignedLong(driverFeaturesSelect);
      case DRIVER_FEATURES ->
          driverFeaturesSelect >>> 1 == 0
              ? Device.word(acceptedFeatures, driverFeaturesSelect == 1)
              : 0;
      case QUEUE_SELECT -> queueSelect;
      case QUEUE_SIZE -> queue == null ? 0 : queue.size();
      case QUEUE_DESCRIPTORS, QUEUE_DESCRIPTORS + 4 ->
          queue == null ? 0 : Device.word(queue.descriptorTable(), high);
      case QUEUE_DRIVER, QUEUE_DRIVER + 4 ->
          queue == null ? 0 : Device.word(queue.availableRing(), high);
      case QUEUE_DEVICE, QUEUE_DEVICE + 4 ->
          queue == null ? 0 : Device.word(queue.usedRing(), high);
      default -> readRegister(offset);
    };
  }

  final int queueCount() {
    return queues.size();
  }

  private void setAlignment(long value) {
    legacyQueueAlignment = value > 0 ? value : legacyQueueAlignment;
  }

  /** Drivers that never set it write addresses instead of page numbers. */
  private long legacyPageSize() {
    return legacyPageSize == 0 ? 1 : legacyPageSize;
  }

  private boolean queueExists() {
    return queueSelect >= 0 && queueSelect < queues.size();
  }

  /** Ignores writes to the configuration space, which has no writable fields here. */
  @Override
  public void write(int offset, int size, long value) {
    if (size != 4 || offset >= CONFIG) {
      return;
    }
    switch (offset) {
      case DEVICE_FEATURES_SELECT -> deviceFeaturesSelect = (int) value;
      case DRIVER_FEATURES -> acceptFeatures(value);
      case DRIVER_FEATURES_SELECT -> driverFeaturesSelect = (int) value;
      case QUEUE_SELECT -> queueSelect = (int) value;
      case QUEUE_NOTIFY -> notified |= value < queues.size() ? 1 << value : 0;
      case INTERRUPT_ACKNOWLEDGE -> {
        interruptStatus &= ~(int) value;
        updateInterrupt();
      }
      case STATUS -> writeStatus((int) value & 0xff);
      case LEGACY_PAGE_SIZE -> legacyPageSize = legacy ? value : 0;
      case LEGACY_QUEUE_ALIGNMENT -> setAlignment(value);
      default -> {
        if (queueExists()) {
          writeQueue(queue(queueSelect), offset, value);
        }
      }
    }
  }

  private void acceptFeatures(long value) {
    boolean negotiated = (status & FEATURES_OK) != 0;
    if (!negotiated && driverFeaturesSelect >>> 1 == 0) {
      acceptedFeatures = Device.withWord(acceptedFeatures, driverFeaturesSelect == 1, value);
    }
  }

  private void writeQueue(Virtqueue queue, int offset, long value) {
    boolean high = (offset & 4) != 0;
    switch (offset) {
      case QUEUE_SIZE -> queue.setSize(value);
      case QUEUE_READY -> setReady(queue, (value & 1) != 0);
      case LEGACY_QUEUE_PAGE -> {
        if (legacy) {
          setReady(queue, false);
          queue.setAddresses(value * legacyPageSize(), legacyQueueAlignment);
          setReady(queue, value != 0);
        }
      }
      case QUEUE_DESCRIPTORS, QUEUE_DESCRIPTORS + 4 -> queue.setDescriptorTable(high, value);
      case QUEUE_DRIVER, QUEUE_DRIVER + 4 -> queue.setAvailableRing(high, value);
      case QUEUE_DEVICE, QUEUE_DEVICE + 4 -> queue.setUsedRing(high, value);
      default -> {}
    }
  }

  private void setReady(Virtqueue queue, boolean ready) {
    try {
      queue.setReady(ready);
    } catch (MalformedQueueException e) {
      explain(e);
      broken = true;
    }
  }

  private void writeStatus(int value) {
    if (value == 0) {
      long pageSize = legacyPageSize; // drivers set it once, before they reset the device
      reset();
      legacyPageSize = pageSize;
      return;
    }
    int before = status;
    status = value & ~NEEDS_RESET | before & NEEDS_RESET;
    if ((before & FEATURES_OK) == 0 && (acceptedFeatures & ~offeredFeatures) != 0) {
      status &= ~FEATURES_OK;
    }
    if ((status & ~before & DRIVER_OK) != 0) {
      // Some drivers queue requests before DRIVER_OK and do not notify again.
      notified = (1 << queues.size()) - 1;
    }
  }

  @Override
  public void reset() {
    acceptedFeatures = 0;
    deviceFeaturesSelect = 0;
    driverFeaturesSelect = 0;
    queueSelect = 0;
    interruptStatus = 0;
    status = 0;
    legacyPageSize = 0;
    legacyQueueAlignment = DEFAULT_QUEUE_ALIGNMENT;
    notified = 0;
    broken = false;
    queues.forEach(Virtqueue::reset);
    updateInterrupt();
  }

  @Override
  public void save(StateWriter out) {
    out.putLong(acceptedFeatures).putInt(deviceFeaturesSelect).putInt(driverFeaturesSelect);
    out.putInt(queueSelect).putInt(interruptStatus).putInt(status);
    out.putLong(legacyPageSize).putLong(legacyQueueAlignment);
    queues.forEach(queue -> queue.save(out));
  }

  @Override
  public void restore(ByteBuffer in) {
    acceptedFeatures = in.getLong();
    deviceFeaturesSelect = in.getInt();
    driverFeaturesSelect = in.getInt();
    queueSelect = in.getInt();
    interruptStatus = in.getInt() & (USED_BUFFER | CONFIGURATION_CHANGE);
    status = in.getInt() & 0xff;
    legacyPageSize = in.getLong() & 0xffff_ffffL;
    setAlignment(in.getLong() & 0xffff_ffffL);
    notified = 0;
    broken = false;
    queues.forEach(queue -> queue.restore(in));
  }

  /**
   * A transport without a device: a driver that probes it finds device ID 0 (§4.2.3.1).
   *
   * @param legacy see {@link Slot}
   */
  public record EmptySlot(boolean legacy) implements Device {
    @Override
    public long read(int offset, int size) {
      if (size != 4) {
        return 0;
      }
      return switch (offset) {
        case MAGIC_VALUE -> MAGIC;
        case VERSION -> legacy ? 1 : 2;
        case VENDOR_ID -> VENDOR;
        default -> 0;
      };
    }

    @Override
    public OptionalLong peek(int offset, int size) {
      return OptionalLong.of(read(offset, size));
    }

    @Override
    public void write(int offset, int size, long value) {}

    @Override
    public void reset() {}

    @Override
    public void save(StateWriter out) {}

    @Override
    public void restore(ByteBuffer in) {}
  }
}
