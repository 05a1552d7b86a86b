package vmft.amd64;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.device.Device;
import vmft.device.Finisher;
import vmft.device.RealTimeClock;
import vmft.device.virtio.VirtioPci;
import vmft.engine.AddressRange;
import vmft.engine.CpuEngine;
import vmft.machine.Board;
import vmft.machine.Devices;
import vmft.machine.Harts;

/** The harts and devices of an amd64 machine, connected by the bus, the ports and the APICs. */
final class Amd64Board implements Board<Amd64State>, Amd64Bus, LocalApics.Wires {
  private static final MemoryMap[] PLACES = MemoryMap.values();

  private final Parts parts;
  private final LocalApics apics;
  private final IoApic ioApic;
  private final CpuEngine<Amd64State> engine;
  private final Harts<Amd64State> harts;
  private final Devices devices;
  private final CmosClock rtc;

  // These are null for a board without PCI.
  private final PciBus pci;
  private final Handover handover;

  /** The kernel that the pending reset starts, or null for the guest's own image. */
  private Handover.Kernel handedOver;

  Amd64Board(Parts parts, Amd64Engines engines) {
    this.parts = parts;
    int number = parts.config().harts();
    apics = new LocalApics(number, this);
    ioApic = new IoApic(apics);
    engine = engines.create(parts.config().memoryBytes(), number, this);
    harts = new Harts<>(engine, number);
    rtc = new CmosClock(engine::readClock);
    Devices.Wiring wiring =
        new Devices.Wiring(
            MemoryMap.FINISHER,
            MemoryMap.UART,
            MemoryMap.of(parts.config().slots()),
            place -> ioApic.line(place.interrupt()));
    devices = new Devices(parts, engine.memory(), wiring);
    devices.add(MemoryMap.MAILBOX, new WakeUpMailbox(this::start));
    devices.add(MemoryMap.RTC, rtc);
    devices.add(MemoryMap.IO_APIC, ioApic);
    devices.add(MemoryMap.LOCAL_APICS, apics);
    boolean hasPci = parts.config().slots().pci().isPresent();
    pci = hasPci ? new PciBus(parts.config().slots(), devices) : null;
    handover =
        hasPci
            ? new Handover(
                engine.memory(), Boot.of(parts.image()).successor(), this::startNext, parts.notes())
            : null;
    if (hasPci) {
      devices.add(MemoryMap.PCI_BUS, pci);
      devices.add(MemoryMap.HANDOVER, handover);
    }
  }

  @Override
  public Harts<Amd64State> harts() {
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

  @Override
  public void boot() {
    Handover.Kernel kernel =
        handedOver != null
            ? handedOver
            : new Handover.Kernel(parts.image(), parts.config().bootArguments());
    handedOver = null;
    String forCard = pci != null && pci.card.isKernels() ? " net.ifnames=0" : "";
    long entry =
        GuestLoader.load(
            kernel.image(), kernel.arguments() + forCard, description(), engine.memory());
    parts.config().uuid().ifPresent(it -> Smbios.write(it, engine.memory()));
    Amd64State state = GuestLoader.entryState(engine.count(), entry);
    harts.load(Collections.nCopies(harts.number(), state), engine::importState);
    harts.reset(true);
  }

  private void startNext(Handover.Kernel kernel) {
    handedOver = kernel;
    devices.finisher.request(Finisher.Kind.NEXT_KERNEL, 0);
  }

  @Override
  public void pressPowerButton() {
    if (pci != null) {
      Device.InterruptLine line = ioApic.line(MemoryMap.POWER_BUTTON.interrupt());
      line.set(true);
      line.set(false);
    }
  }

  @Override
  public void enterBios() {
    write(devices.finisher, 0, Integer.BYTES, Finisher.RESET);
  }

  private void start(int hart, long entry) {
    if (hart >= 0 && hart < harts.number() && harts.isStopped(hart)) {
      harts.start(hart, GuestLoader.entryState(engine.count(), entry));
    }
  }

  @Override
  public byte[] description() {
    return AcpiTables.of(harts.number(), Optional.ofNullable(pci));
  }

  /** Does nothing, because the harts look at their APICs themselves. */
  @Override
  public void updateInterrupts() {}

  @Override
  public void onRestored() {}

  @Override
  public long timerDeadline() {
    return apics.deadline();
  }

  @Override
  public void expireTimers() {
    apics.expire();
  }

  @Override
  public void reset() {
    devices.reset();
  }

  @Override
  public Amd64State readState(ByteBuffer in) {
    return Amd64State.read(in);
  }

  // The bus

  @Override
  public List<AddressRange> windows() {
    return Stream.of(PLACES)
        .filter(place -> place.size() > 0)
        .map(place -> new AddressRange(place.base(), place.size()))
        .toList();
  }

  @Override
  public long read(long address, int size) {
    VirtioPci function = pci == null ? null : pci.at(address);
    if (function != null) {
      return function.read((int) address & VirtioPci.WINDOW_BYTES - 1, size);
    }
    for (MemoryMap place : PLACES) {
      if (answers(place, address)) {
        return read(devices.at(place), (int) (address - place.base()), size);
      }
    }
    return -1L >>> Long.SIZE - 8 * size;
  }

  @Override
  public void write(long address, int size, long value) {
    VirtioPci function = pci == null ? null : pci.at(address);
    if (function != null) {
      function.write(
          (int) address & VirtioPci.WINDOW_BYTES - 1, value & -1L >>> Long.SIZE - 8 * size);
      stopIfNeeded(function.device());
      return;
    }
    for (MemoryMap place : PLACES) {
      if (answers(place, address)) {
        write(devices.at(place), (int) (address - place.base()), size, value);
      }
    }
  }

  /** Whether a device answers at an address. With PCI, only the bus reaches the virtio slots. */
  private boolean answers(MemoryMap place, long address) {
    return place.contains(address) && (pci == null ? devices.at(place) != null : !place.isSlot());
  }

  private long read(Device device, int offset, int size) {
    long value = device.read(offset, size);
    stopIfNeeded(device);
    return value;
  }

  private void write(Device device, int offset, int size, long value) {
    device.write(offset, size, value & -1L >>> Long.SIZE - 8 * size);
    stopIfNeeded(device);
  }

  private void stopIfNeeded(Device device) {
    if (device.needsService()) {
      engine.stopForAttention();
    }
  }

  @Override
  public int readPort(int port) {
    if ((port & -MemoryMap.UART_PORTS) == MemoryMap.UART_PORT) {
      return (int) read(devices.uart, port - MemoryMap.UART_PORT, 1);
    }
    if ((port & -MemoryMap.RTC_PORTS) == MemoryMap.RTC_PORT) {
      return (int) read(rtc, port - MemoryMap.RTC_PORT, 1);
    }
    if (pci != null && (port & -MemoryMap.PCI_PORTS) == MemoryMap.PCI_PORT) {
      return (int) read(pci, port - MemoryMap.PCI_PORT, 1);
    }
    return port == MemoryMap.SLEEP_STATUS_PORT ? 0 : 0xff;
  }

  @Override
  public void writePort(int port, int value) {
    if ((port & -MemoryMap.UART_PORTS) == MemoryMap.UART_PORT) {
      write(devices.uart, port - MemoryMap.UART_PORT, 1, value);
    } else if ((port & -MemoryMap.RTC_PORTS) == MemoryMap.RTC_PORT) {
      write(rtc, port - MemoryMap.RTC_PORT, 1, value);
    } else if (pci != null && (port & -MemoryMap.PCI_PORTS) == MemoryMap.PCI_PORT) {
      write(pci, port - MemoryMap.PCI_PORT, 1, value);
    } else if (pci != null && (port & -MemoryMap.HANDOVER_PORTS) == MemoryMap.HANDOVER_PORT) {
      write(handover, port - MemoryMap.HANDOVER_PORT, 1, value);
    } else if (port == MemoryMap.SLEEP_PORT && value == AcpiTables.POWER_OFF) {
      write(devices.finisher, 0, Integer.BYTES, Finisher.PASS);
    } else if (port == MemoryMap.RESET_PORT && value == AcpiTables.RESET) {
      write(devices.finisher, 0, Integer.BYTES, Finisher.RESET);
    }
  }

  // The APICs

  @Override
  public LocalApic apic(int hart) {
    return apics.of(hart);
  }

  @Override
  public long readClock() {
    return engine.readClock();
  }

  @Override
  public void askForStop() {
    engine.stopForAttention();
  }

  @Override
  public void endLevelInterrupt(int vector) {
    ioApic.endInterrupt(vector);
  }
}
