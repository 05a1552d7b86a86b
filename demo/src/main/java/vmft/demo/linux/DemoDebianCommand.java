package vmft.demo.linux;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.harness.Relay;
import vmft.demo.scenario.RepeatableDemo;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.Screen;

/** {@code vmft demo debian}: a server with a database survives the loss of its host. */
@Command(
    name = "debian",
    description = {
      "See a Debian server survive the loss of its host. Clients transfer money in PostgreSQL,"
          + " others read pages from nginx, and a shell is open over ssh while the host fails.",
      ""
    },
    footer = {
      "",
      "Afterwards the books are compared with what clients were told, and the database and its disk"
          + " are checked.",
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage; 3 no Debian guest. Ctrl-C ends all"
          + " processes."
    },
    mixinStandardHelpOptions = true)
public final class DemoDebianCommand extends RepeatableDemo {
  static final String GUEST = "debian-demo";

  /** What getty prints before it asks for a name. */
  private static final String LOGIN = GUEST + " ttyS0";

  private Path guest;

  /** Where the guest's servers can be reached on this computer. */
  record Ports(HostAndPort postgres, HostAndPort nginx, HostAndPort ssh) {}

  public DemoDebianCommand() {
    super(20);
  }

  @Override
  protected void checkOptions() {
    super.checkOptions();
    guest = requireGuest();
  }

  /** Finds the guest, or says how to build it. */
  public static Path requireGuest() {
    return LinuxBoot.guest(
        "debian --name " + GUEST + " --package postgresql --package nginx", GUEST);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    return runAll(
        "answers",
        "every committed transaction is in the database, and no connection broke.",
        "e2fsck -fn " + folder().resolve("disk.img"),
        "less " + folder().resolve("backup.console") + "    # the console since the takeover");
  }

  @Override
  protected Scenario.Result run(Path folder, long seed, Screen screen)
      throws IOException, InterruptedException {
    try (Cluster cluster = new Cluster(folder)) {
      Ext4Image image = prepareDisk(guest, folder);
      Ports ports = new Ports(cluster.publish(5432), cluster.publish(80), cluster.publish(22));
      cluster.startServices(true);
      DiskServer disk = cluster.startDiskServer("disk", image.file());
      disk.awaitReady();
      try (Pair pair = startPair(cluster, pairSettings(disk), screen);
          ConsoleProcess console = ConsoleProcess.attach(cluster, pair)) {
        screen.line("  primary and backup are in step; Debian boots on both");
        LinuxBoot.await(LOGIN, console, pair, screen);
        DebianWorkload.awaitServers(ports);
        try (ConsoleProcess terminal =
                ConsoleProcess.start(
                    cluster, SshAccess.command(folder, ports.ssh()), folder.resolve("ssh.log"));
            DebianWorkload workload = new DebianWorkload(ports, terminal, image, seed)) {
          screen.heading(
              "Clients work with PostgreSQL, nginx and a shell (seed %d)".formatted(seed));
          return runScenario(cluster, pair, workload, seed, screen);
        }
      }
    }
  }

  /** Copies the guest's disk and lets the demo's clients in. */
  public static Ext4Image prepareDisk(Path guest, Path folder)
      throws IOException, InterruptedException {
    Ext4Image image = SshAccess.prepareDisk(guest, folder);
    image.write(
        "/etc/postgresql/demo.hba", "local all all peer\nhost all all all trust\n", "rw-r--r--");
    image.write(
        "/etc/postgresql/17/main/conf.d/demo.conf",
        "listen_addresses = '*'\nhba_file = '/etc/postgresql/demo.hba'\n",
        "rw-r--r--");
    image.write("/etc/nginx/conf.d/demo.conf", "keepalive_requests 1000000;\n", "rw-r--r--");
    return image;
  }

  private Pair.Settings pairSettings(DiskServer disk) {
    return new Pair.Settings(
        guest.toString(), Relay.linksIf(partitions()), false, List.of("--disk", disk.uri()));
  }
}
