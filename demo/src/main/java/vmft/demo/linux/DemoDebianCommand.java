package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import vmft.cluster.Pair;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.FailoverDemo;
import vmft.demo.scenario.Workload;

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
          + " are checked."
    })
public final class DemoDebianCommand extends FailoverDemo {
  private static final String GUEST = "debian-demo";

  @Mixin private ArchitectureOption arch = ArchitectureOption.forLinux();

  private Path guest;

  public DemoDebianCommand() {
    super(20, 3600, "every committed transaction is in the database, no connection broke");
  }

  @Override
  protected void checkOptions() {
    super.checkOptions();
    String build = "debian --name " + arch.guest(GUEST) + " --package postgresql --package nginx";
    guest = LinuxBoot.guest(arch.addTo(build), arch.guest(GUEST));
  }

  /** A trace would hold all that Debian reads from its disk. */
  @Override
  protected boolean isTraced() {
    return false;
  }

  @Override
  protected Workload connect(Run run) throws IOException, InterruptedException {
    Debian debian = new Debian(guest, run.cluster());
    admitClients(debian.disk());
    InetSocketAddress postgres = run.cluster().publish(5432).toSocketAddress();
    InetSocketAddress nginx = run.cluster().publish(80).toSocketAddress();
    run.cluster().startServices(true);
    debian.awaitLogin(protect(run, guest.toString(), List.of(debian.serveDisk())), run.screen());
    run.screen().heading("Clients work with PostgreSQL, nginx and a shell");
    return new DebianWorkload(debian, postgres, nginx, run.seed());
  }

  private static void admitClients(Ext4Image disk) throws IOException, InterruptedException {
    disk.write(
        "/etc/postgresql/demo.hba", "local all all peer\nhost all all all trust\n", "rw-r--r--");
    disk.write(
        "/etc/postgresql/17/main/conf.d/demo.conf",
        "listen_addresses = '*'\nhba_file = '/etc/postgresql/demo.hba'\n",
        "rw-r--r--");
    disk.write("/etc/nginx/conf.d/demo.conf", "keepalive_requests 1000000;\n", "rw-r--r--");
  }

  @Override
  protected String[] nextSteps(Pair pair) {
    return new String[] {
      "e2fsck -fn " + folder.resolve("disk.img"),
      "less " + pair.console("backup") + "    # the console since the takeover"
    };
  }
}
