package vmft.riscv64;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import vmft.device.Device;
import vmft.device.Device.InterruptLine;
import vmft.device.RealTimeClock;
import vmft.engine.AddressRange;
import vmft.engine.EngineUnavailableException;
import vmft.engine.StopReason;
import vmft.machine.Board;
import vmft.machine.Devices;
import vmft.machine.Harts;
import vmft.machine.MachineConfig;
import vmft.machine.Place;
import vmft.machine.PlatformBus;

/** QEMU's {@code virt} board: harts and devices, connected by the bus and the interrupt lines. */
public final class RiscvBoard implements Board<HartState>, RiscvBus {
  private static final MemoryMap[] PLACES = MemoryMap.values();
  private static final int MACHINE_MODE = 3;

  private final RiscvEngine engine;
  private final Harts<HartState> harts;
  private final Devices devices;
  private final Device[] byPlace;
  private final Clint clint;
  private final Plic plic;
  private final GoldfishRtc rtc;
  private final boolean hasPlatformBus;
  private final GuestLoader loader;

  /** The levels of each hart's interrupt lines, as the engine has them. */
  private final int[] lines;

  /** The built-in firmware, or null if the guest brings its own software for machine mode. */
  private final SbiFirmware firmware;

  /** The handler of semihosting, or null unless the guest may call the host. */
  private final Semihosting semihosting;

  RiscvBoard(Parts parts, RiscvEngine.Factory engines) {
    MachineConfig config = parts.config();
    hasPlatformBus = !parts.plugs().isEmpty();
    engine = engines.create(MemoryMap.RAM_BASE, config.memoryBytes(), this);
    try {
      configureEngine(config);
    } catch (EngineUnavailableException e) {
      engine.close();
      throw e;
    }
    harts = new Harts<>(engine, config.harts());
    lines = new int[config.harts()];
    plic = new Plic(config.harts());
    clint = new Clint(new HartClock(engine), config.harts());
    rtc = new GoldfishRtc(engine::readClock, interruptOf(MemoryMap.RTC));
    List<MemoryMap> slots = Arrays.stream(PLACES).filter(MemoryMap::isVirtio).toList();
    devices =
        new Devices(
            parts,
            engine.memory(),
            new Devices.Wiring(MemoryMap.FINISHER, MemoryMap.UART, slots, this::interruptOf));
    devices.add(MemoryMap.RTC, rtc);
    devices.add(MemoryMap.CLINT, clint);
    devices.add(MemoryMap.PLIC, plic);
    if (hasPlatformBus) {
      devices.add(
          MemoryMap.PLATFORM_BUS, new PlatformBus(parts.plugs(), plic::line, engine.memory()));
    }
    byPlace = Arrays.stream(PLACES).map(devices::at).toArray(Device[]::new);

    loader = new GuestLoader(config, parts.image(), engine, harts);
    firmware =
        Boot.of(parts.image()).supervisor()
            ? new SbiFirmware(
                engine,
                harts,
                loader::supervisorState,
                clint,
                devices.uart,
                devices.finisher,
                parts.outputs())
            : null;
    if (firmware != null) {
      engine.stopAtFirmwareCalls();
    }
    semihosting =
        config.semihosting()
            ? new Semihosting(engine, devices, parts.outputs(), config.bootArguments())
            : null;
    if (semihosting != null) {
      engine.stopAtHostCalls();
    }
  }

  private void configureEngine(MachineConfig config) {
    engine.setHarts(config.harts());
    if (config.cpu() == MachineConfig.Cpu.RV64GC) {
      engine.restrictToRv64gc();
    } else if (engine.isa().equals(RiscvEngine.RV64GC)) {
      throw new EngineUnavailableException(
          "this machine has instructions that engine "
              + engine.identity()
              + " lacks; use --engine jit, or start the machine with --cpu rv64gc");
    } else if (config.cpu() == MachineConfig.Cpu.CRYPTO) {
      engine.addCryptography();
    }
  }

  @Override
  public Harts<HartState> harts() {
    return harts;
  }

  @Override
  public Devices devices() {
    return devices;
  }

  @Override
  public RealTimeClock clock() {
    return rtc;
  }

  /** What the guest has last seen of {@code mtime} and {@code time}. */
  public long lastTime() {
    return clint.lastTime();
  }

  /** Content of {@code stimecmp}. */
  public long supervisorTimer(int hart) {
    return clint.supervisorTimer(hart);
  }

  @Override
  public void boot() {
    loader.load();
  }

  @Override
  public byte[] description() {
    return loader.deviceTree();
  }

  @Override
  public void answerCall(StopReason call) {
    if (call == StopReason.FIRMWARE_CALL) {
      firmware.answerCall();
    } else {
      semihosting.answerCall();
    }
  }

  @Override
  public HartState readState(ByteBuffer in) {
    HartState state = HartState.read(in);
    if (firmware != null && state.privilege() == MACHINE_MODE) {
      throw new IllegalArgumentException(
          "machine mode belongs to vmft's firmware; use --bios none");
    }
    return state;
  }

  @Override
  public void onRestored() {
    for (int i = 0; i < harts.number(); i++) {
      setLines(i, interrupts(i));
    }
  }

  @Override
  public void edit(int hart, HartState state) {
    harts.edit(hart, state);
    int levels = lines[hart];
    setLines(hart, 0); // the state may be older than a line's last change
    setLines(hart, levels);
  }

  private void setLines(int hart, int mip) {
    lines[hart] = mip;
    harts.on(hart, () -> engine.setInterruptLines(mip));
  }

  private record HartClock(RiscvEngine engine) implements Clint.Clock {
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

  private InterruptLine interruptOf(Place device) {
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
    Device device = byPlace[place.ordinal()];
    long value = device.read((int) (address - place.base()), size);
    stopIfNeeded(device);
    return value;
  }

  @Override
  public void write(long address, int size, long value) {
    MemoryMap place = placeAt(address);
    Device device = byPlace[place.ordinal()];
    device.write((int) (address - place.base()), size, value & -1L >>> 64 - 8 * size);
    stopIfNeeded(device);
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
      if (i == harts.current() && (lines[i] & ~current) != 0) {
        setLines(i, lines[i] & current);
      }
      changed |= current != lines[i];
    }
    if (changed || device.needsService()) {
      engine.stopForAttention();
    }
  }

  private int interrupts(int hart) {
    return clint.interrupts(hart) | plic.interrupts(hart);
  }

  @Override
  public long timerDeadline() {
    long timer = clint.deadline();
    long alarm = rtc.deadline();
    return timer < 0 || alarm < 0 ? Math.max(timer, alarm) : Math.min(timer, alarm);
  }

  @Override
  public void expireTimers() {
    long deadline = timerDeadline();
    boolean alarm = deadline >= 0 && rtc.deadline() == deadline;
    if (clint.deadline() == deadline) {
      clint.expire();
    }
    if (alarm) {
      rtc.expire();
    }
  }

  @Override
  public void updateInterrupts() {
    for (int i = 0; i < harts.number(); i++) {
      int current = interrupts(i);
      if (current != lines[i]) {
        setLines(i, current);
      }
    }
  }

  @Override
  public void reset() {
    devices.reset();
    plic.reset(); // again, because devices have updated their lines
    for (int i = 0; i < harts.number(); i++) {
      setLines(i, 0);
    }
  }
}
