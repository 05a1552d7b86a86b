package vmft.cli.qemu;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.image.GuestFiles;
import vmft.machine.Architecture;
import vmft.machine.MachineConfig;
import vmft.machine.VirtioSlots;
import vmft.machine.VirtioSlots.Kind;
import vmft.riscv64.MemoryMap;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.JitEngine;
import vmft.setup.Guests;

/** Turns QEMU's options into those of {@code vmft run}. Used once. */
public final class QemuTranslation {
  private static final String DEFAULT_MEMORY = "128M";
  private static final Pattern BUS = Pattern.compile("virtio-mmio-bus\\.([0-7])");
  private static final String DEFAULT_GDB_PORT = "1234";
  private static final Pattern GDB_ADDRESS =
      Pattern.compile(
          "tcp:(?:localhost|127\\.0\\.0\\.1)?:(\\d{1,5})(?:,server(?:=on)?|,nowait|,wait=off)*");
  private static final Pattern FORWARD =
      Pattern.compile("(tcp|udp)?:([^:]*):(\\d+)-(?:10\\.0\\.2\\.15)?:(\\d+)");

  /** Properties of the CPU that every guest has. */
  private static final Set<String> ALWAYS =
      Set.of("i m a f d c s u g zicsr zifencei zicntr zihpm mmu pmp sv39 sv48".split(" "));

  /**
   * The features that test runners switch off, because their programs stay in machine mode and
   * never set them up. "g" is only an abbreviation of other letters.
   */
  private static final Set<String> UNUSED = Set.of("mmu", "pmp", "s", "u", "g");

  /** Extensions that {@code --cpu rv64gc} leaves out. */
  private static final Set<String> MORE =
      Set.of(JitEngine.FULL_ISA.substring(RiscvEngine.RV64GC.length() + 1).split("_"));

  private final Architecture architecture;
  private final Consumer<String> notes;
  private final List<String> run = new ArrayList<>(List.of("run", "--interactive"));
  private final Map<String, QemuValue> drives = new LinkedHashMap<>();
  private final Map<String, QemuValue> networks = new HashMap<>();
  private final List<Kind> slots =
      new ArrayList<>(Collections.nCopies(VirtioSlots.COUNT, Kind.NONE));

  /** The disks by their slot, as {@code vmft run} takes them. */
  private final SortedMap<Integer, String> disks = new TreeMap<>();

  private final List<QemuValue> devices = new ArrayList<>();
  private final QemuConsole console = new QemuConsole();
  private String memory = DEFAULT_MEMORY;
  private String bios = GuestFiles.DEFAULT_BIOS;
  private String kernel;
  private String append;
  private boolean legacy = true;
  private boolean snapshot;

  /**
   * @param notes receives a line for each option that has no effect but might matter
   */
  public QemuTranslation(Architecture architecture, Consumer<String> notes) {
    this.architecture = architecture;
    this.notes = notes;
  }

  /**
   * @throws VmftException if the machine would not be the one that the options describe
   */
  public List<String> of(List<String> arguments) {
    if (isAmd64() && !Microvm.nearest(arguments).equals(arguments)) {
      throw VmftException.badInput(
          "the machine is a microvm, without PCI or IDE; the nearest options are: %s",
          Microvm.nearest(arguments).stream()
              .map(QemuTranslation::quoted)
              .collect(Collectors.joining(" ")));
    }
    for (Iterator<String> left = arguments.iterator(); left.hasNext(); ) {
      String word = left.next();
      String option = word.startsWith("--") ? word.substring(1) : word;
      if (!translate(option)) {
        if (!left.hasNext()) {
          throw QemuValue.unsupported(word);
        }
        translate(option, left.next());
      }
    }
    run.addAll(console.options());
    // After all drives and networks are known; QEMU allows any order.
    List<String> buses = devices.stream().map(device -> device.take("bus")).toList();
    for (boolean chosen : new boolean[] {true, false}) {
      for (int i = 0; i < buses.size(); i++) {
        if (chosen == (buses.get(i) != null)) {
          plug(devices.get(i), buses.get(i));
        }
      }
    }
    drives.values().forEach(this::plugDrive);
    disks.forEach((slot, disk) ->
        run.add((slot.equals(disks.firstKey()) ? "--disk=" : "--add-disk=") + disk));
    if (kernel != null && console.passesKernelName() && GuestFiles.NO_BIOS.equals(bios)) {
      append = kernel.replaceAll("[^ -~]", "?") + (append == null ? "" : " " + append);
    }
    if (isAmd64() && append != null && !append.contains("reboot=acpi")) {
      append = append.replaceFirst("(?= -- )|$", " reboot=acpi");
      notes.accept("-append: Linux gets reboot=acpi, because the machine has no BIOS");
    }
    if (append != null) {
      run.add("--append=" + append);
    }
    if (kernel != null) {
      if (Guests.architectureOf(GuestFiles.of(Path.of(kernel))) != architecture
          && Files.exists(Path.of(kernel))) {
        throw VmftException.badInput(
            Program.named("%s is not for qemu-system-%s; start it with ./vmft run"),
            kernel,
            isAmd64() ? "x86_64" : "riscv64");
      }
      run.add("--kernel=" + kernel);
      run.add(isAmd64() ? "--arch=amd64" : "--entry=lowest");
    } else if (isAmd64()) {
      throw VmftException.badInput("the machine has no BIOS to boot a disk; add -kernel bzImage");
    }
    run.add("--memory=" + memory);
    if (!isAmd64() || !bios.equals(GuestFiles.DEFAULT_BIOS)) {
      run.add("--bios=" + bios);
    }
    List<Kind> used = slots.subList(0, 1 + lastDevice());
    run.add("--virtio=" + new VirtioSlots(used, legacy).text());
    return run;
  }

  private boolean isAmd64() {
    return architecture == Architecture.AMD64;
  }

  /** The word as a user has to type it in a shell. */
  public static String quoted(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  private int lastDevice() {
    return slots.stream()
        .filter(kind -> kind != Kind.NONE)
        .mapToInt(slots::lastIndexOf)
        .max()
        .orElse(0);
  }

  /** Translates an option without a value. */
  private boolean translate(String option) {
    switch (option) {
      case "-nographic", "-nodefaults", "-no-user-config" -> {}
      case "-enable-kvm" -> accelerator("kvm");
      case "-no-reboot" -> run.add("--no-reboot");
      case "-semihosting" -> console.semihosting();
      case "-snapshot" -> snapshot = true;
      case "-s" -> run.add("--gdb=" + DEFAULT_GDB_PORT);
      case "-S" -> run.add("--stopped");
      default -> {
        return false;
      }
    }
    return true;
  }

  /** gdb is let in only from this computer. */
  private void gdb(String option, String text) {
    Matcher address = GDB_ADDRESS.matcher(text);
    if (!address.matches()) {
      throw VmftException.badInput(
          "%s %s: expected tcp::PORT; gdb can connect only on this computer", option, text);
    }
    run.add("--gdb=" + address.group(1));
  }

  private void translate(String option, String text) {
    switch (option) {
      case "-machine", "-M" -> machine(new QemuValue(option, text, "type"));
      case "-cpu" -> cpu(new QemuValue(option, text, "model"));
      case "-accel" -> {
        QemuValue value = new QemuValue(option, text, "accel");
        value.takeAll("accel").forEach(this::accelerator);
        value.ignore("thread", "tb-size").finish();
      }
      case "-m" -> {
        QemuValue value = new QemuValue(option, text, "size");
        memory = value.takeNeeded("size");
        value.finish();
      }
      case "-smp" -> processors(new QemuValue(option, text, "cpus"));
      case "-bios" -> bios = text;
      case "-kernel" -> kernel = text;
      case "-append" -> append = text;
      case "-initrd", "-dtb" -> run.add("-" + option + "=" + text);
      case "-drive" -> define(drives, new QemuValue(option, text, ""));
      case "-netdev" -> define(networks, new QemuValue(option, text, "type").allow("type", "user"));
      case "-device" -> devices.add(new QemuValue(option, text, "driver"));
      case "-object" ->
          new QemuValue(option, text, "type")
              .allow("type", "rng-random", "rng-builtin")
              .ignore("id", "filename")
              .finish();
      case "-global" -> {
        QemuValue value = new QemuValue(option, text, "");
        legacy = value.takeSwitch("virtio-mmio.force-legacy");
        value.finish();
      }
      case "-serial" -> console.serial(text);
      case "-chardev" -> console.device(new QemuValue(option, text, "backend"));
      case "-mon" -> console.monitor(new QemuValue(option, text, "chardev"));
      case "-semihosting-config" -> console.semihosting(new QemuValue(option, text, ""));
      case "-pidfile" -> run.add("--pid-file=" + text);
      case "-net", "-nic" -> new QemuValue(option, text, "type").allow("type", "none").finish();
      case "-rtc" ->
          new QemuValue(option, text, "")
              .allow("base", "utc")
              .allow("clock", "host", "rt", "vm")
              .allow("driftfix", "none")
              .finish();
      case "-icount" -> {
        new QemuValue(option, text, "shift").ignore("shift", "align", "sleep").finish();
        notes.accept(
            "-icount: guest time follows the host's clock; --trace makes a run repeatable");
      }
      case "-monitor", "-display", "-vga" -> {
        if (!List.of("none", "null", "/dev/null").contains(text)) {
          throw QemuValue.unsupported(option + " " + text);
        }
      }
      case "-name" -> {} // only QEMU's window shows it
      case "-d", "-D" ->
          notes.accept(option + Program.named(" has no effect; see ./vmft run --trace"));
      case "-gdb" -> gdb(option, text);
      default -> throw QemuValue.unsupported(option);
    }
  }

  private void accelerator(String name) {
    if (isAmd64() && name.matches("kvm(:tcg)?")) {
      notes.accept("KVM is not used, because vmft's own engine records the guest");
    } else if (!name.equals("tcg")) {
      throw QemuValue.unsupported("accel=" + name);
    }
  }

  private void machine(QemuValue value) {
    value.takeAll("accel").forEach(this::accelerator);
    if (isAmd64()) {
      value.allow("type", "microvm").allow("acpi", "on", "auto").allow("isa-serial", "on");
      value.allow("pit", "off", "auto").allow("pic", "off", "auto").allow("pcie", "off", "auto");
      value.allow("usb", "off");
      value.ignore("rtc", "ioapic2", "x-option-roms", "auto-kernel-cmdline", "graphics").finish();
      return;
    }
    value.allow("type", "virt").allow("aia", "none").allow("aclint", "off");
    value.allow("usb", "off").ignore("graphics");
    String tree = value.take("dumpdtb");
    if (tree != null) {
      run.add("--dump-dtb=" + tree);
    }
    value.finish();
  }

  /** A machine with fewer extensions has none, since they can be left out only together. */
  private void cpu(QemuValue value) {
    if (isAmd64()) {
      notes.accept(
          "-cpu " + value + ": the processor is always x86-64-v3, with SMEP and without SMAP");
      return;
    }
    value.allow("model", "rv64", "max");
    boolean with = false;
    boolean without = false;
    List<String> kept = new ArrayList<>();
    for (String name : value.names()) {
      String extension = name.toLowerCase(Locale.ROOT);
      if (MORE.contains(extension)) {
        boolean wanted = value.takeSwitch(name);
        with |= wanted;
        without |= !wanted;
      } else if (UNUSED.contains(extension)) {
        if (!value.takeSwitch(name)) {
          kept.add(name);
        }
      } else if (ALWAYS.contains(extension)) {
        value.allow(name, "on", "true");
      } else {
        value.allow(name, "off", "false");
      }
    }
    value.finish();
    if (with && without) {
      throw QemuValue.unsupported("-cpu " + value);
    }
    if (!kept.isEmpty()) {
      notes.accept("-cpu: the processor keeps " + String.join(", ", kept));
    }
    if (without) {
      run.add("--cpu=rv64gc");
      notes.accept("-cpu " + value + ": the guest gets RV64GC without further extensions");
    }
  }

  /** The guest sees harts, and not how they are arranged. */
  private void processors(QemuValue value) {
    String harts = value.take("cpus");
    long product = 1;
    for (String name : List.of("sockets", "clusters", "cores", "threads")) {
      for (String factor : value.takeAll(name)) {
        product *= factor.matches("[1-9]\\d?") ? Integer.parseInt(factor) : 0;
      }
    }
    value.ignore("maxcpus").finish(); // no hart can be plugged in later
    String number = harts == null ? String.valueOf(product) : harts;
    if (number.matches("\\d{1,4}") && Integer.parseInt(number) > MachineConfig.MAX_HARTS) {
      notes.accept("-smp " + value + ": the machine has " + MachineConfig.MAX_HARTS + " harts");
      number = "" + MachineConfig.MAX_HARTS;
    }
    run.add("--smp=" + number);
  }

  private static void define(Map<String, QemuValue> values, QemuValue value) {
    String id = value.take("id");
    values.put(id == null ? value.toString() : id, value);
  }

  /**
   * @param bus null for the slot that QEMU would choose
   */
  private void plug(QemuValue device, String bus) {
    String driver = device.takeNeeded("driver");
    device.ignore("id");
    switch (driver) {
      case "virtio-blk-device" -> {
        QemuValue drive = drives.remove(device.takeNeeded("drive"));
        device.ignore("bootindex").finish();
        requireKnown(drive, device);
        drive.ignore("if");
        addDisk(drive, place(Kind.DISK, device, bus));
      }
      case "virtio-net-device" -> {
        QemuValue network = networks.remove(device.takeNeeded("netdev"));
        String mac = device.take("mac");
        device.ignore("bootindex").finish();
        requireKnown(network, device);
        place(Kind.NET, device, bus);
        if (mac != null) {
          run.add("--mac=" + mac);
        }
        connect(network);
      }
      case "virtio-rng-device" -> {
        device.ignore("rng").finish();
        place(Kind.RNG, device, bus);
      }
      case "loader" -> load(device);
      default -> throw QemuValue.unsupported("-device " + driver);
    }
  }

  private static void requireKnown(QemuValue backend, QemuValue device) {
    if (backend == null) {
      throw QemuValue.unsupported("-device " + device);
    }
  }

  /** Loads a kernel as {@code -kernel} does. Firmware expects it behind its own 2 MiB. */
  private void load(QemuValue device) {
    String file = device.takeNeeded("file");
    String address = device.take("addr");
    device.finish();
    boolean bare = GuestFiles.NO_BIOS.equals(bios);
    long expected = MemoryMap.RAM_BASE + (bare ? 0 : 2 << 20);
    if (kernel != null || address != null && !isNumber(address, expected)) {
      throw VmftException.badInput(
          "-device %s: expected a kernel at 0x%x and no other; leave out what it does not need",
          device, expected);
    }
    kernel = file;
  }

  private static boolean isNumber(String text, long expected) {
    try {
      return Long.decode(text) == expected;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  private void plugDrive(QemuValue drive) {
    String type = drive.take("if");
    if ("none".equals(type)) {
      return; // no device uses it
    }
    if (type != null && !type.equals("virtio")) {
      throw QemuValue.unsupported("-drive " + drive);
    }
    addDisk(drive, place(Kind.DISK, drive, null));
  }

  private void addDisk(QemuValue drive, int slot) {
    String file = drive.takeNeeded("file");
    String format = drive.take("format");
    if (format != null && !format.equals("raw") || file.endsWith(".qcow2")) {
      throw VmftException.badInput(
          "-drive %s: expected a raw image; to convert one: qemu-img convert -O raw OLD NEW",
          drive);
    }
    boolean usualName = drive.takeSwitch("readonly");
    boolean readOnly = drive.takeSwitch("read-only") || usualName;
    boolean copy = drive.takeSwitch("snapshot") || snapshot;
    drive.allow("media", "disk").ignore("index");
    drive.ignore("cache", "aio", "discard", "detect-zeroes").finish();
    disks.put(slot, file + ",mode=" + (readOnly ? "ro" : copy ? "cow" : "rw"));
  }

  /** Puts a device where QEMU does: into the chosen slot, or the last free one. */
  private int place(Kind kind, QemuValue device, String chosen) {
    if (kind != Kind.DISK && slots.contains(kind)) {
      throw VmftException.badInput("-device " + device + ": the machine can have only one");
    }
    int slot = slots.lastIndexOf(Kind.NONE);
    if (chosen != null) {
      Matcher bus = BUS.matcher(chosen);
      slot = bus.matches() ? Integer.parseInt(bus.group(1)) : slots.size();
      if (slot == slots.size() || slots.get(slot) != Kind.NONE) {
        throw QemuValue.unsupported("-device " + device);
      }
    }
    if (slot < 0) {
      throw VmftException.badInput(
          "-device %s: the machine has only %d virtio slots", device, slots.size());
    }
    slots.set(slot, kind);
    return slot;
  }

  /** QEMU's own network has the addresses of this one. */
  private void connect(QemuValue network) {
    List<String> forwards = network.takeAll("hostfwd");
    boolean isolated = network.takeSwitch("restrict");
    network.allow("net", "10.0.2.0/24", "10.0.2.0/255.255.255.0").allow("host", "10.0.2.2");
    network.allow("dhcpstart", "10.0.2.15").allow("dns", "10.0.2.3");
    network.allow("ipv4", "on", "yes").allow("ipv6", "off", "no").finish();
    if (isolated && !forwards.isEmpty()) {
      throw QemuValue.unsupported("-netdev restrict=on with hostfwd");
    }
    if (isolated) {
      notes.accept("restrict=on: nothing is connected to the guest's network card");
      return;
    }
    run.add("--nat");
    run.add("--host-port=all");
    for (String forward : forwards) {
      Matcher match = FORWARD.matcher(forward);
      if (!match.matches()) {
        throw QemuValue.unsupported("-netdev hostfwd=" + forward);
      }
      String host = match.group(2).isEmpty() ? "0.0.0.0" : match.group(2);
      String protocol = "udp".equals(match.group(1)) ? "/udp" : "";
      run.add("--publish=" + host + ":" + match.group(3) + ":" + match.group(4) + protocol);
    }
  }
}
