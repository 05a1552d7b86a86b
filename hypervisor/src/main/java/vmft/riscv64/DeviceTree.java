package vmft.riscv64;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import vmft.device.Finisher;
import vmft.engine.AddressRange;
import vmft.machine.MachineConfig;
import vmft.machine.PlatformBus;

/** Describes the machine to its guest with the nodes that QEMU uses for the same devices. */
final class DeviceTree {
  private static final int TICKS_PER_SECOND = 10_000_000;
  private static final int UART_CLOCK_HERTZ = 3_686_400;

  /** An RV64GC hart lets only machine mode read the seed CSR. Kernels would trap. */
  private static final String SEED_FOR_MACHINE_MODE = "_zkr";

  private static final int CACHE_BLOCK_BYTES = 64;

  private static final int PLIC_PHANDLE = 3;
  private static final int FINISHER_PHANDLE = 4;

  private static final int MACHINE_SOFTWARE = 3;
  private static final int MACHINE_TIMER = 7;
  private static final int SUPERVISOR_EXTERNAL = 9;
  private static final int MACHINE_EXTERNAL = 11;

  private final FdtWriter tree = new FdtWriter();
  private final MachineConfig config;
  private final Boot boot;
  private final String isa;

  private DeviceTree(MachineConfig config, Boot boot, String isa) {
    this.config = config;
    this.boot = boot;
    boolean announced = isa.contains(SEED_FOR_MACHINE_MODE) || !boot.isBare();
    this.isa = isa + (announced ? "" : SEED_FOR_MACHINE_MODE);
  }

  /**
   * The flattened tree. It must be loaded to an address aligned to 8 bytes.
   *
   * @param isa see {@link vmft.riscv64.RiscvEngine#isa}
   */
  static byte[] of(MachineConfig config, Boot boot, String isa) {
    if (boot.deviceTree().hasRemaining()) {
      byte[] own = new byte[boot.deviceTree().remaining()];
      boot.deviceTree().duplicate().get(own);
      return own;
    }
    DeviceTree described = new DeviceTree(config, boot, isa);
    described.tree.node("", described::root);
    return described.tree.toBytes();
  }

  private void root() {
    addressing(2, 2);
    tree.strings("compatible", "riscv-virtio").strings("model", "vmft,riscv-virtio");
    tree.node("chosen", this::chosen);
    tree.node(
        "memory@80000000",
        () -> {
          tree.strings("device_type", "memory");
          tree.longs("reg", MemoryMap.RAM_BASE, config.memoryBytes());
        });
    tree.node("cpus", this::cpus);
    tree.node("poweroff", () -> finisherCommand("syscon-poweroff", Finisher.PASS));
    tree.node("reboot", () -> finisherCommand("syscon-reboot", Finisher.RESET));
    tree.node("soc", this::soc);
  }

  private void addressing(int addressCells, int sizeCells) {
    tree.cells("#address-cells", addressCells).cells("#size-cells", sizeCells);
  }

  private void chosen() {
    tree.strings("stdout-path", "/soc/serial@10000000");
    tree.strings("bootargs", bootArguments());
    AddressRange initrd = boot.initrd();
    if (initrd.length() > 0) {
      tree.longs("linux,initrd-start", initrd.base());
      tree.longs("linux,initrd-end", initrd.end());
    }
  }

  /**
   * Asks Linux for page tables of three levels, unless the user has asked for four. Only with those
   * does its memory fit into the engine's windows.
   */
  private String bootArguments() {
    String given = config.bootArguments();
    boolean chosen = given.contains("no4lvl") || given.contains("no5lvl");
    return boot.linux() && !chosen ? ("no4lvl " + given).strip() : given;
  }

  private void cpus() {
    addressing(1, 0);
    tree.cells("timebase-frequency", TICKS_PER_SECOND);
    for (int i = 0; i < config.harts(); i++) {
      int number = i;
      tree.node("cpu@" + number, () -> hart(number));
    }
    tree.node("cpu-map", () -> tree.node("cluster0", this::cores));
  }

  private void cores() {
    for (int i = 0; i < config.harts(); i++) {
      int phandle = phandle(i);
      tree.node("core" + i, () -> tree.cells("cpu", phandle));
    }
  }

  /** Identifies a hart. Its interrupt controller has the next number. */
  private static int phandle(int hart) {
    return hart == 0 ? 1 : FINISHER_PHANDLE - 1 + 2 * hart;
  }

  private void hart(int number) {
    tree.cells("phandle", phandle(number)).strings("device_type", "cpu").cells("reg", number);
    tree.strings("status", "okay").strings("compatible", "riscv");
    instructionSet();
    tree.strings("mmu-type", "riscv,sv48");
    tree.node(
        "interrupt-controller",
        () -> {
          tree.cells("#address-cells", 0).cells("#interrupt-cells", 1);
          tree.flag("interrupt-controller").strings("compatible", "riscv,cpu-intc");
          tree.cells("phandle", phandle(number) + 1);
        });
  }

  /**
   * Describes the instruction set twice: as one string, and as the list that newer kernels read.
   */
  private void instructionSet() {
    List<String> parts = List.of(isa.split("_"));
    List<String> extensions = new ArrayList<>(List.of(parts.get(0).split("")));
    extensions.subList(0, "rv64".length()).clear();
    extensions.addAll(parts.subList(1, parts.size()));
    tree.strings("riscv,isa", isa).strings("riscv,isa-base", "rv64i");
    tree.strings("riscv,isa-extensions", extensions.toArray(String[]::new));
    for (String kind : List.of("m", "p", "z")) {
      if (extensions.contains("zicbo" + kind)) {
        tree.cells("riscv,cbo" + kind + "-block-size", CACHE_BLOCK_BYTES);
      }
    }
  }

  private void finisherCommand(String compatible, int value) {
    tree.strings("compatible", compatible).cells("regmap", FINISHER_PHANDLE);
    tree.cells("offset", 0).cells("value", value);
  }

  private void soc() {
    addressing(2, 2);
    tree.strings("compatible", "simple-bus").flag("ranges");
    device("test", MemoryMap.FINISHER, this::finisher, "sifive,test1", "sifive,test0", "syscon");
    device("rtc", MemoryMap.RTC, () -> {}, "google,goldfish-rtc");
    device("clint", MemoryMap.CLINT, this::clint, "sifive,clint0", "riscv,clint0");
    device("plic", MemoryMap.PLIC, this::plic, "sifive,plic-1.0.0", "riscv,plic0");
    device("serial", MemoryMap.UART, this::uart, "ns16550a");
    for (MemoryMap place : MemoryMap.values()) {
      if (place.isVirtio()) {
        device("virtio_mmio", place, () -> {}, "virtio,mmio");
      }
    }
    IntStream.range(0, config.devices().size()).forEach(this::platformDevice);
  }

  private void platformDevice(int number) {
    long address = MemoryMap.PLATFORM_BUS.base() + (long) number * PlatformBus.WINDOW_BYTES;
    tree.node(
        "device@" + Long.toHexString(address),
        () -> {
          tree.strings("compatible", config.devices().get(number));
          tree.longs("reg", address, PlatformBus.WINDOW_BYTES);
          tree.cells("interrupts", PlatformBus.interrupt(number));
          tree.cells("interrupt-parent", PLIC_PHANDLE);
        });
  }

  private void device(String name, MemoryMap place, Runnable content, String... compatible) {
    tree.node(
        name + "@" + Long.toHexString(place.base()),
        () -> {
          tree.strings("compatible", compatible);
          content.run();
          tree.longs("reg", place.base(), place.size());
          if (place.interrupt() != 0) {
            tree.cells("interrupts", place.interrupt()).cells("interrupt-parent", PLIC_PHANDLE);
          }
        });
  }

  private void finisher() {
    tree.cells("phandle", FINISHER_PHANDLE);
  }

  private void clint() {
    hartInterrupts(MACHINE_SOFTWARE, MACHINE_TIMER);
  }

  private void plic() {
    tree.cells("#address-cells", 0).cells("#interrupt-cells", 1);
    tree.flag("interrupt-controller").cells("riscv,ndev", Plic.SOURCES);
    hartInterrupts(MACHINE_EXTERNAL, SUPERVISOR_EXTERNAL);
    tree.cells("phandle", PLIC_PHANDLE);
  }

  private void uart() {
    tree.cells("clock-frequency", UART_CLOCK_HERTZ);
  }

  private void hartInterrupts(int first, int second) {
    tree.cells(
        "interrupts-extended",
        IntStream.range(0, config.harts())
            .map(hart -> phandle(hart) + 1)
            .flatMap(controller -> IntStream.of(controller, first, controller, second))
            .toArray());
  }
}
