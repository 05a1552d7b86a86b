package vmft.machine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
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
import vmft.device.Clint;
import vmft.device.Device;
import vmft.device.Device.ConsoleInput;
import vmft.device.Device.InterruptLine;
import vmft.device.Device.OutputSink;
import vmft.device.Finisher;
import vmft.device.GoldfishRtc;
import vmft.device.Plic;
import vmft.device.StateWriter;
import vmft.device.Uart;
import vmft.device.disk.DiskImage;
import vmft.device.disk.DiskSnapshot;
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
import vmft.engine.AddressRange;
import vmft.engine.Bus;
import vmft.engine.CpuEngine;
import vmft.engine.EngineUnavailableException;
import vmft.machine.VirtioSlots.Kind;

/** The harts and the devices, connected by the bus and the interrupt lines. */
final class Board implements Bus {
  private static final MemoryMap[] PLACES = MemoryMap.values();

  final CpuEngine engine;
  final Harts harts;
  final Clint clint;
  final Uart uart;
  final GoldfishRtc rtc;
  final Finisher finisher = new Finisher();
  final VirtioNet net;
  final VirtioRng rng;
  final ConsoleInput consoleInput;
  final Optional<RemoteDisks> remoteDisk;

  private final boolean hasPlatformBus;
  private final Plic plic;
  private final VirtioSlots slots;
  private final Consumer<Note> notes;
  private final Map<MemoryMap, Device> devices = new EnumMap<>(MemoryMap.class);

  /** Those of the devices that can postpone work. */
  private final List<VirtioDevice> virtio = new ArrayList<>();

  /** Content of the image disk; null without one. */
  private final OverlayDisk imageDisk;

  /**
   * @param image content of an {@link ImageDisk}; null without one
   * @param notes see {@link VirtioDevice.Slot}
   */
  Board(
      MachineConfig config,
      CpuEngine.Factory engines,
      DiskImage image,
      List<PlatformBus.Plug> plugs,
      OutputSink outputs,
      Consumer<Note> notes) {
    this.notes = notes;
    hasPlatformBus = !plugs.isEmpty();
    engine = engines.create(MemoryMap.RAM_BASE, config.memoryBytes(), this);
    try {
      engine.setHarts(config.harts());
    } catch (EngineUnavailableException e) {
      engine.close();
      throw e;
    }
    harts = new Harts(engine, config.harts());
    plic = new Plic(config.harts());
    if (config.cpu() == MachineConfig.Cpu.RV64GC) {
      engine.restrictToRv64gc();
    } else if (engine.isa().equals(CpuEngine.RV64GC)) {
      String identity = engine.identity();
      engine.close();
      throw new EngineUnavailableException(
          "this machine has instructions that engine "
              + identity
              + " lacks; use --engine jit, or start the machine with --cpu rv64gc");
    } else if (config.cpu() == MachineConfig.Cpu.CRYPTO) {
      engine.addCryptography();
    }
    slots = config.slots();
    clint = new Clint(new HartClock(engine), config.harts());
    rtc = new GoldfishRtc(engine::readClock, interruptOf(MemoryMap.RTC));
    uart = new Uart(interruptOf(MemoryMap.UART), outputs);
    devices.put(MemoryMap.FINISHER, finisher);
    devices.put(MemoryMap.RTC, rtc);
    devices.put(MemoryMap.CLINT, clint);
    devices.put(MemoryMap.PLIC, plic);
    devices.put(MemoryMap.UART, uart);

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
                    disk, (number, create) -> plug(slots.disks().get(number), create), outputs))
            : Optional.empty();
    imageDisk =
        config.disk().orElse(null) instanceof ImageDisk disk ? new OverlayDisk(image, disk) : null;
    if (imageDisk != null) {
      plug(Kind.DISK, slot -> new VirtioImageDisk(slot, imageDisk));
    }

    if (hasPlatformBus) {
      devices.put(MemoryMap.PLATFORM_BUS, new PlatformBus(plugs, plic, engine.memory()));
    }
    for (MemoryMap place : PLACES) {
      if (place.isVirtio()) {
        devices.computeIfAbsent(place, empty -> new VirtioDevice.EmptySlot(slots.legacy()));
      }
    }
  }

  /** Plugs a disk into the slot after those of the configuration. */
  void addReadOnlyDisk(DiskImage image, String sha256) {
    if (slots.devices().size() == VirtioSlots.COUNT) {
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
    MemoryMap place = MemoryMap.virtio(number);
    T device = create.apply(slot(interruptOf(place)));
    devices.put(place, device);
    virtio.add(device);
    return device;
  }

  private VirtioDevice.Slot slot(InterruptLine interrupt) {
    return new VirtioDevice.Slot(interrupt, engine.memory(), slots.legacy(), notes);
  }

  private record HartClock(CpuEngine engine) implements Clint.Clock {
    @Override
    public long read() {
      return engine.readClock();
    }

    @Override
    public long last() {
      return engine.lastClock();
    }

    @Override
    public void set(long last, long offset) {
      engine.setClock(last, offset);
    }
  }

  private InterruptLine interruptOf(MemoryMap device) {
    return plic.line(device.interrupt());
  }

  @Override
  public List<AddressRange> windows() {
    return Arrays.stream(PLACES)
        .filter(place -> place != MemoryMap.PLATFORM_BUS || hasPlatformBus)
        .map(place -> new AddressRange(place.base(), place.size()))
        .toList();
  }

  @Override
  public long read(long address, int size) {
    MemoryMap place = placeAt(address);
    Device device = devices.get(place);
    long value = device.read((int) (address - place.base()), size);
    stopIfNeeded(device);
    return value;
  }

  @Override
  public void write(long address, int size, long value) {
    MemoryMap place = placeAt(address);
    Device device = devices.get(place);
    device.write((int) (address - place.base()), size, value & -1L >>> 64 - 8 * size);
    stopIfNeeded(device);
  }

  /** See {@link Device#peek}. */
  OptionalLong peek(long address, int size) {
    for (Map.Entry<MemoryMap, Device> each : devices.entrySet()) {
      if (each.getKey().contains(address)) {
        return each.getValue().peek((int) (address - each.getKey().base()), size);
      }
    }
    return OptionalLong.empty();
  }

  @Override
  public long supervisorTimer() {
    return clint.supervisorTimer(harts.current());
  }

  @Override
  public void setSupervisorTimer(long ticks) {
    clint.setSupervisorTimer(harts.current(), ticks);
    stopIfNeeded(clint);
  }

  private static MemoryMap placeAt(long address) {
    for (MemoryMap place : PLACES) {
      if (place.contains(address)) {
        return place;
      }
    }
    throw new IllegalArgumentException(
        "address: expected one within a device's window, found 0x" + Long.toHexString(address));
  }

  /**
   * Raised lines wait for the next stop. Lowered ones do not: a guest that clears an interrupt and
   * then enables interrupts must not take it.
   */
  private void stopIfNeeded(Device device) {
    boolean changed = false;
    for (int i = 0; i < harts.number(); i++) {
      int current = interrupts(i);
      if (i == harts.current() && (harts.lines(i) & ~current) != 0) {
        harts.setLines(i, harts.lines(i) & current);
      }
      changed |= current != harts.lines(i);
    }
    if (changed || device.needsService()) {
      engine.stopForAttention();
    }
  }

  private int interrupts(int hart) {
    return clint.interrupts(hart) | plic.interrupts(hart);
  }

  /** Guest time at which the next timer or alarm expires; negative if none will. */
  long timerDeadline() {
    long timer = clint.deadline();
    long alarm = rtc.deadline();
    return timer < 0 || alarm < 0 ? Math.max(timer, alarm) : Math.min(timer, alarm);
  }

  /** Applies the event that guest time has reached the deadline. */
  void expireTimers() {
    long deadline = timerDeadline();
    boolean alarm = deadline >= 0 && rtc.deadline() == deadline;
    if (clint.deadline() == deadline) {
      clint.expire();
    }
    if (alarm) {
      rtc.expire();
    }
  }

  /** Does the work that register accesses have requested. */
  void service() {
    for (Device device : devices.values()) {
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

  /** Passes the levels of the interrupt lines on to the harts. */
  void updateInterrupts() {
    for (int i = 0; i < harts.number(); i++) {
      int current = interrupts(i);
      if (current != harts.lines(i)) {
        harts.setLines(i, current);
      }
    }
  }

  /** Leaves all interrupt lines low; {@link #updateInterrupts} follows when the harts are reset. */
  void reset() {
    devices.values().forEach(Device::reset);
    plic.reset(); // again, because devices have updated their lines
    for (int i = 0; i < harts.number(); i++) {
      harts.setLines(i, 0);
    }
  }

  /** What state digests compare, by device. */
  Map<MemoryMap, byte[]> fingerprints() {
    return collect(Device::fingerprint);
  }

  /** The state of each device. */
  Map<MemoryMap, byte[]> save() {
    return collect(Device::save);
  }

  private Map<MemoryMap, byte[]> collect(BiConsumer<Device, StateWriter> write) {
    Map<MemoryMap, byte[]> states = new EnumMap<>(MemoryMap.class);
    devices.forEach(
        (place, device) -> {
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
   * Restores what {@link #save} returned. The harts' state must have been restored.
   *
   * @throws RuntimeException if the bytes are no valid state
   */
  void restore(Map<MemoryMap, byte[]> states) {
    devices.forEach(
        (place, device) -> {
          ByteBuffer state = ByteBuffer.wrap(states.get(place));
          device.restore(state);
          if (state.hasRemaining()) {
            throw new IllegalArgumentException(place + ": state is too long");
          }
        });
    for (int i = 0; i < harts.number(); i++) {
      harts.setLines(i, interrupts(i));
    }
  }
}
