package vmft.bench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** QEMU in the modes that compare with running and recording in vmft. */
enum Qemu {
  PLAIN("QEMU", ""),
  COUNTING("QEMU -icount", "shift=0"),
  RECORDING("QEMU rr=record", "shift=0,rr=record,rrfile=");

  static final String NOT_INSTALLED =
      "QEMU is not installed and therefore missing here: apt-get install qemu-system-misc";

  private static final String PROGRAM = "qemu-system-riscv64";
  private static final String GUEST_THREAD = "TCG";

  private final String title;
  private final String icount;

  Qemu(String title, String icount) {
    this.title = title;
    this.icount = icount;
  }

  static boolean isInstalled() {
    return Rivals.isInstalled(PROGRAM);
  }

  Row row(Workbench bench, Guest guest) {
    Path log = bench.scratch("qemu.rr");
    List<String> command = new ArrayList<>(List.of(PROGRAM, "-M", "virt", "-nographic"));
    command.addAll(List.of("-name", "guest,debug-threads=on"));
    command.addAll(guest.qemuOptions());
    if (!icount.isEmpty()) {
      command.addAll(List.of("-icount", icount.endsWith("=") ? icount + log : icount));
    }
    return new Row(title, () -> bench.time(title, GUEST_THREAD, command, guest.phases(), () -> 0));
  }
}
