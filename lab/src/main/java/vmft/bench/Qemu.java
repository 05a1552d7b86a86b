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

  /** The command line of {@link #PLAIN}, with the guest's console on stdout. */
  static List<String> command(Guest guest) {
    return Workbench.concat(
        List.of(PROGRAM, "-M", "virt", "-nographic", "-name", "guest,debug-threads=on"),
        guest.qemuOptions());
  }

  /** Further options for a network that forwards a port of this computer to the guest. */
  static List<String> publishing(int port, int guestPort) {
    return devices("hostfwd=tcp:127.0.0.1:%d-:%d".formatted(port, guestPort));
  }

  /** Further options for a system on a disk. The image stays as it is. */
  static List<String> bootingFrom(Path image) {
    String drive = "id=root,if=none,format=raw,snapshot=on,file=" + image;
    return Workbench.concat(
        devices("restrict=on"),
        List.of("-device", "virtio-blk-device,drive=root", "-drive", drive));
  }

  /** A random source and a network card, as vmft has them. */
  private static List<String> devices(String network) {
    return List.of(
        "-global", "virtio-mmio.force-legacy=false",
        "-device", "virtio-rng-device",
        "-device", "virtio-net-device,netdev=world",
        "-netdev", "user,id=world," + network);
  }

  Row row(Workbench bench, Guest guest) {
    Path log = bench.scratch("qemu.rr");
    List<String> command = new ArrayList<>(command(guest));
    if (!icount.isEmpty()) {
      command.addAll(List.of("-icount", icount.endsWith("=") ? icount + log : icount));
    }
    return new Row(title, () -> bench.time(title, GUEST_THREAD, command, guest, () -> 0));
  }
}
