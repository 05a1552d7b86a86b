package vmft.demo.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import vmft.channel.HostAndPort;

/** Lets a demo's clients log in to its Debian guest. */
public final class SshAccess {
  private static final String KEY = "ssh-key";

  private SshAccess() {}

  /** Copies the guest's disk to the run folder and puts a new key on the copy. */
  public static Ext4Image prepareDisk(Path guest, Path folder)
      throws IOException, InterruptedException {
    Ext4Image image = new Ext4Image(guest.resolve("disk.img")).copyTo(folder.resolve("disk.img"));
    Path key = folder.resolve(KEY);
    Ext4Image.requireSuccess("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key.toString());
    image.write("/root/.ssh/authorized_keys", Files.readString(Path.of(key + ".pub")), "rw-------");
    return image;
  }

  /** Opens a shell without a terminal, as root. */
  public static List<String> command(Path folder, HostAndPort ssh) {
    return List.of(
        "ssh",
        "-T",
        "-i",
        folder.resolve(KEY).toString(),
        "-p",
        Integer.toString(ssh.port()),
        "-o",
        "StrictHostKeyChecking=no",
        "-o",
        "UserKnownHostsFile=/dev/null",
        "root@" + ssh.host());
  }
}
