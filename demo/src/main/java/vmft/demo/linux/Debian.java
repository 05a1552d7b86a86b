package vmft.demo.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.Pair;
import vmft.cluster.Programs;
import vmft.demo.scenario.Screen;

/** A copy of an installed Debian in a cluster, to which clients can log in with ssh. */
public final class Debian {
  private final Path guest;
  private final Cluster cluster;
  private final Ext4Image disk;
  private final Path key;
  private final HostAndPort sshPort;

  /** Copies the guest's disk, and puts a new key on the copy. Call it before the services start. */
  public Debian(Path guest, Cluster cluster) throws IOException, InterruptedException {
    this.guest = guest;
    this.cluster = cluster;
    disk = new Ext4Image(guest.resolve("disk.img")).copyTo(cluster.folder().resolve("disk.img"));
    key = cluster.folder().resolve("ssh-key");
    Programs.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key.toString());
    disk.write("/root/.ssh/authorized_keys", Files.readString(Path.of(key + ".pub")), "rw-------");
    sshPort = cluster.publish(22);
  }

  public Ext4Image disk() {
    return disk;
  }

  /** Starts the server of the disk, and returns the replicas' option for it. */
  public String serveDisk() throws IOException, InterruptedException {
    return "--disk=" + cluster.startDiskServer("disk", disk.file()).uri();
  }

  /** Waits for what getty prints before it asks for a name. */
  public void awaitLogin(Pair pair, Screen screen) throws IOException, InterruptedException {
    LinuxBoot.await(guest.getFileName() + " ttyS0", pair, screen);
  }

  /** Opens a shell without a terminal, as root. */
  public ConsoleProcess openShell() throws IOException {
    return cluster.startTerminal(
        ssh(sshPort, "-i", key.toString()), cluster.folder().resolve("ssh.log"));
  }

  /** The command that logs in to any guest as root, and ignores the user's own settings. */
  public static List<String> ssh(HostAndPort server, String... arguments) {
    String ssh =
        "ssh -T -F/dev/null -oBatchMode=yes -oStrictHostKeyChecking=no"
            + " -oUserKnownHostsFile=/dev/null -p"
            + server.port()
            + " root@"
            + server.host();
    return Programs.concat(List.of(ssh.split(" ")), arguments);
  }
}
