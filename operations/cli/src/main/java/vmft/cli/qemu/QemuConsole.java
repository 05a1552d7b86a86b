package vmft.cli.qemu;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.core.VmftException;

/**
 * QEMU's options for the serial port, the monitor and semihosting. The machine has one console for
 * all three.
 */
final class QemuConsole {
  private static final String STDIO = "stdio";
  private static final String NOWHERE = "file:/dev/null";

  /** The character devices by their id: {@link #STDIO}, or {@code file:} and a path. */
  private final Map<String, String> devices = new HashMap<>();

  private final List<String> monitors = new ArrayList<>();
  private final List<String> arguments = new ArrayList<>();

  /** The board has one serial port. QEMU connects it with the first {@code -serial}. */
  private String serial;

  private boolean semihosting;
  private String semihostingDevice;

  void device(QemuValue value) {
    String id = value.takeNeeded("id");
    String type = value.takeNeeded("backend");
    devices.put(
        id,
        switch (type) {
          case STDIO -> STDIO;
          case "null" -> NOWHERE;
          case "file" -> "file:" + value.takeNeeded("path");
          default -> throw QemuValue.unsupported("-chardev " + type);
        });
    value.ignore("mux").allow("signal", "off").allow("append", "off").finish();
  }

  void serial(String text) {
    serial = serial == null ? text : serial;
  }

  void monitor(QemuValue value) {
    monitors.add(value.takeNeeded("chardev"));
    value.allow("mode", "readline").finish();
  }

  void semihosting(QemuValue value) {
    String enable = value.take("enable");
    semihosting = enable == null || !QemuValue.isOff(enable);
    semihostingDevice = value.take("chardev");
    arguments.addAll(value.takeAll("arg"));
    value.allow("target", "native", "auto").allow("userspace", "off").finish();
  }

  void semihosting() {
    semihosting = true;
  }

  /** Whether the guest's command line is the kernel's name and what {@code -append} has. */
  boolean passesKernelName() {
    return semihosting && arguments.isEmpty();
  }

  /** The options of {@code vmft run}, once all of QEMU's are known. */
  List<String> options() {
    for (String id : monitors) {
      if (device(id).startsWith("file:") && !device(id).equals(NOWHERE)) {
        throw QemuValue.unsupported("-mon chardev=" + id);
      }
    }
    String target = serialTarget();
    List<String> options = new ArrayList<>();
    if (semihosting) {
      String own = semihostingDevice == null ? STDIO : device(semihostingDevice);
      if (semihostingDevice != null && !target.equals(NOWHERE) && !target.equals(own)) {
        throw VmftException.badInput(
            "-semihosting-config chardev=%s: expected that of -serial, or -serial none; the machine has one console",
            semihostingDevice);
      }
      target = target.equals(NOWHERE) ? own : target;
      options.add("--semihosting");
    }
    if (!arguments.isEmpty()) {
      options.add("--append=" + String.join(" ", arguments));
    }
    if (!target.equals(STDIO)) {
      options.add("--console=" + target.substring("file:".length()));
    }
    return options;
  }

  private String serialTarget() {
    if (serial == null || List.of(STDIO, "mon:stdio").contains(serial)) {
      return STDIO;
    }
    if (List.of("null", "none").contains(serial)) {
      return NOWHERE;
    }
    if (serial.startsWith("chardev:")) {
      return device(serial.substring("chardev:".length()));
    }
    if (!serial.startsWith("file:")) {
      throw QemuValue.unsupported("-serial " + serial);
    }
    return serial;
  }

  private String device(String id) {
    if (!devices.containsKey(id)) {
      throw VmftException.badInput("chardev %s: expected an option -chardev with that id", id);
    }
    return devices.get(id);
  }
}
