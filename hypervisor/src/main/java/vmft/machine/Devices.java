package vmft.machine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.core.Note;
import vmft.core.VmftException;
import vmft.device.Device;
import vmft.device.Device.ConsoleInput;
import vmft.device.Device.InterruptLine;
import vmft.device.Device.OutputSink;
import vmft.device.Finisher;
import vmft.device.StateWriter;
import vmft.device.Uart;
import vmft.device.disk.DiskImage;
import vmft.device.disk.DiskSnapshot;
import vmft.device.disk.Drive;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.OverlayDisk;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.RemoteDisks;
import vmft.device.virtio.VirtioBalloon;
import vmft.device.virtio.VirtioConsole;
import vmft.device.virtio.VirtioDevice;
import vmft.device.virtio.VirtioImageDisk;
import vmft.device.virtio.VirtioNet;
import vmft.device.virtio.VirtioRng;
import vmft.engine.GuestMemory;
import vmft.machine.VirtioSlots.Kind;

/** The devices of a machine: those that every {@link Board} has, and its own. */
public final class Devices {
  /**
   * How a board connects the common devices.
   *
   * @param virtio by slot
   * @param lines the interrupt line of each place
   */
  public record Wiring(
      Place finisher,
      Place uart,
      List<? extends Place> virtio,
      Function<Place, InterruptLine> lines) {}

  public final Uart uart;
  public final Finisher finisher = new Finisher();
  final VirtioNet net;
  final VirtioRng rng;
  final ConsoleInput consoleInput;
  final Optional<RemoteDisks> remoteDisk;

  private final Wiring wiring;
  private final GuestMemory memory;
  private final VirtioSlots slots;
  private final Consumer<Note> notes;
  private final Map<Place, Device> devices = byPlace();

  /** All devices in an array, for the search at each stop. */
  private Device[] all = {};

  /** The devices that can postpone work. */
  private final List<VirtioDevice> virtio = new ArrayList<>();

  /** Content of the image disk; null without one. */
  private final OverlayDisk imageDisk;

  public Devices(Board.Parts parts, GuestMemory memory, Wiring wiring) {
    this.memory = memory;
    this.wiring = wiring;
    MachineConfig config = parts.config();
    OutputSink outputs = parts.outputs();
    notes = parts.notes();
    slots = config.slots();
    uart = new Uart(wiring.lines.apply(wiring.uart), outputs);
    add(wiring.finisher, finisher);
    add(wiring.uart, uart);
    wiring.virtio.forEach(place -> add(place, new VirtioDevice.EmptySlot(slots.legacy())));
    net = plug(Kind.NET, slot -> new VirtioNet(slot, outputs, config.mac().toBytes()));
    rng = plug(Kind.RNG, VirtioRng::new);
    plug(Kind.BALLOON, VirtioBalloon::new);
    consoleInput =
        config.console() == MachineConfig.Console.VIRTIO
            ? plug(Kind.CONSOLE, slot -> new VirtioConsole(slot, outputs))
            : uart;
    remoteDisk =
        config.disk().orElse(null) instanceof RemoteDisk disk
            ? Optional.of(
                new RemoteDisks(
                    disk,
                    (bus, number, create) ->
                        plug(
                            bus == Drive.Bus.SCSI ? slots.of(Kind.SCSI) : slots.disks().get(number),
                            create),
                    outputs))
            : Optional.empty();
    imageDisk =
        config.disk().orElse(null) instanceof ImageDisk disk
            ? new OverlayDisk(parts.disk(), disk)
            : null;
    if (imageDisk != null) {
      plug(Kind.DISK, slot -> new VirtioImageDisk(slot, imageDisk));
    }
    parts.image().containerDisk().ifPresent(file -> addReadOnlyDisk(file, file.sha256()));
  }

  private static <T> Map<Place, T> byPlace() {
    return new TreeMap<>(Comparator.comparingInt(Place::ordinal));
  }

  public void add(Place place, Device device) {
    devices.put(place, device);
    all = devices.values().toArray(Device[]::new);
  }

  public Device at(Place place) {
    return devices.get(place);
  }

  /** Plugs a disk into the slot after those of the configuration. */
  private void addReadOnlyDisk(DiskImage image, String sha256) {
    if (slots.devices().size() >= VirtioSlots.COUNT) {
      throw VmftException.badInput(
          "--virtio: the guest needs a slot for its container disk; name at most %d",
          VirtioSlots.COUNT - 1);
    }
    OverlayDisk disk =
        new OverlayDisk(image, new ImageDisk(ImageDisk.Mode.READ_ONLY, image.bytes(), 0, sha256));
    plug(slots.devices().size(), slot -> new VirtioImageDisk(slot, disk));
  }

  /** Creates a virtio device. Without a slot, no guest can see it. */
  private <T extends VirtioDevice> T plug(Kind kind, Function<VirtioDevice.Slot, T> create) {
    return plug(slots.of(kind), create);
  }

  private <T extends VirtioDevice> T plug(int number, Function<VirtioDevice.Slot, T> create) {
    if (number < 0) {
      return create.apply(slot(level -> {}));
    }
    Place place = wiring.virtio.get(number);
    T device = create.apply(slot(wiring.lines.apply(place)));
    add(place, device);
    virtio.add(device);
    return device;
  }

  private VirtioDevice.Slot slot(InterruptLine interrupt) {
    return new VirtioDevice.Slot(interrupt, memory, slots.legacy(), notes);
  }

  /**
   * A byte of a register, for a debugger. Empty if there is none, or if reading it would change
   * something.
   */
  public OptionalLong peek(long address) {
    int size = wiring.uart.contains(address) ? 1 : 4;
    for (Map.Entry<Place, Device> each : devices.entrySet()) {
      if (each.getKey().contains(address)) {
        int offset = (int) (address - each.getKey().base());
        return each.getValue().peek(offset & -size, size).stream()
            .map(register -> register >>> 8 * (offset & size - 1) & 0xff)
            .findFirst();
      }
    }
    return OptionalLong.empty();
  }

  public void reset() {
    devices.values().forEach(Device::reset);
  }

  /** Does the work that register accesses have requested. */
  void service() {
    for (Device device : all) {
      if (device.needsService()) {
        device.service();
      }
    }
  }

  /** See {@link VirtioDevice#hasPostponed}. */
  boolean hasPostponed() {
    for (VirtioDevice device : virtio) { // at each stop, so without a stream
      if (device.hasPostponed()) {
        return true;
      }
    }
    return false;
  }

  /** See {@link VirtioDevice#preparePostponed}. */
  boolean preparePostponed() {
    return virtio.stream().allMatch(VirtioDevice::preparePostponed);
  }

  /** Does the next part of the work that devices have postponed. */
  void servicePostponed() {
    virtio.forEach(VirtioDevice::servicePostponed);
  }

  /** What state digests compare, by device. */
  Map<Place, byte[]> fingerprints() {
    return collect(Device::fingerprint);
  }

  /** The state of each device. */
  Map<Place, byte[]> save() {
    return collect(Device::save);
  }

  private Map<Place, byte[]> collect(BiConsumer<Device, StateWriter> write) {
    Map<Place, byte[]> states = byPlace();
    devices.forEach((place, device) -> {
      StateWriter out = new StateWriter();
      write.accept(device, out);
      states.put(place, out.toBytes());
    });
    return states;
  }

  /** What the guest has written to its image disk; see {@link OverlayDisk#snapshot}. */
  DiskSnapshot diskSnapshot(int since) {
    return imageDisk == null ? DiskSnapshot.EMPTY : imageDisk.snapshot(since);
  }

  /** Changes whenever the guest writes to its image disk. */
  long diskVersion() {
    return imageDisk == null ? 0 : imageDisk.digest();
  }

  /**
   * Copies what the guest has written to its image disk.
   *
   * @param previous shares its equal blocks; or null
   */
  SortedMap<Long, byte[]> diskBlocks(MachineCheckpoint previous) {
    SortedMap<Long, byte[]> blocks = new TreeMap<>();
    byte[] block = new byte[OverlayDisk.BLOCK_BYTES];
    try (DiskSnapshot snapshot = diskSnapshot(0)) {
      for (long at = snapshot.next(block, 0); at >= 0; at = snapshot.next(block, 0)) {
        byte[] before = previous == null ? null : previous.blocks().get(at);
        blocks.put(at, Arrays.equals(before, block) ? before : block.clone());
      }
    }
    return blocks;
  }

  void restoreDisk(MachineCheckpoint checkpoint) {
    if (checkpoint.disk() != diskVersion()) {
      imageDisk.clear();
      checkpoint.blocks().forEach(imageDisk::restoreBlock);
    }
  }

  /**
   * @throws IllegalArgumentException if the guest cannot have written this block
   */
  void restoreDiskBlock(long number, byte[] content) {
    if (imageDisk == null) {
      throw new IllegalArgumentException("disk: expected no blocks for a machine without a disk");
    }
    imageDisk.restoreBlock(number, content);
  }

  /**
   * Restores the states of {@link #save}, each after its length. The harts' state must have been
   * restored.
   *
   * @throws RuntimeException if the bytes are no valid state
   */
  void restore(ByteBuffer in) {
    devices.forEach((place, device) -> {
      byte[] bytes = new byte[Math.min(in.getInt(), in.remaining())];
      in.get(bytes);
      ByteBuffer state = ByteBuffer.wrap(bytes);
      device.restore(state);
      if (state.hasRemaining()) {
        throw new IllegalArgumentException(place + ": state is too long");
      }
    });
  }
}
