package vmft.demo.linux;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** A Linux guest with a server that keeps a counter, built by {@code vmft image linux}. */
enum LinuxServer {
  REDIS("linux-redis-server", 6379),
  /** Needs no package beyond busybox. */
  BUSYBOX("linux", 7001);

  private final String guest;

  /** Where the server listens in the guest. */
  final int port;

  LinuxServer(String guest, int port) {
    this.guest = guest;
    this.port = port;
  }

  /** Redis if it has been built, else busybox. */
  static LinuxServer best() {
    return Stream.of(values())
        .filter(server -> GuestFolder.isOne(server.folder()))
        .findFirst()
        .orElseThrow(
            () ->
                new VmftException(
                    Failure.MISSING,
                    "No Linux guest found. Build one with: ./vmft image linux --package"
                        + " redis-server"));
  }

  Path folder() {
    return Guests.resolve(guest);
  }

  /** Options for both replicas. */
  List<String> options() {
    return this == REDIS
        ? List.of()
        : List.of("--append", GuestFolder.read(folder()).append() + " vmft.service=counter");
  }
}
