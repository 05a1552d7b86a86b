package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Folders;

/** Follows docs/reference/BACKUP.md on three hosts. */
@Tag("end-to-end")
class BackupTest {
  @TempDir private Path folder;
  private List<Computer> hosts = List.of();

  @AfterEach
  void powerOff() {
    Computer.powerOff(hosts);
  }

  @Test
  void machineAndVolumeComeBackAfterAllHostsHaveLostTheirDisks() throws Exception {
    byte[] content = new byte[8 << 20];
    new Random(7).nextBytes(content);
    Path image = Files.write(folder.resolve("content.img"), content);
    hosts = Computer.threeHosts(folder, new Computer(folder));
    Computer a = hosts.get(0);
    Computer c = hosts.get(2);
    Computer.startHosts(hosts);
    String up = "up echo --name db --memory 16 --volume /data:8M --detach --volume-from";
    a.run(0, up, image.toString());
    a.typeLine("db", 1);

    c.run(0, fromManual("disk copy db db.img"));
    assertThat(a.run(0, fromManual("stop db"))).contains("saved on a");
    shell(
        "a",
        fromManual(
            "(cd ~/.local/share/vmft && find hosts/*/machine-db"
                + " | tar --no-recursion --sparse -cz -T -) >db.tgz"));
    a.run(0, fromManual("start db"));
    a.typeLine("db", 2);

    Computer.powerOff(hosts);
    for (String host : List.of("a", "b", "c")) {
      Folders.delete(folder.resolve(host + "/data/vmft"));
    }
    shell(
        "a", fromManual("mkdir -p ~/.local/share/vmft && tar -C ~/.local/share/vmft -xzf db.tgz"));
    Computer.startHosts(hosts);
    assertThat(a.run(0, "status")).contains("db", "volume and memory", "./vmft recover");
    a.run(0, fromManual("recover db"));
    c.awaitProtected("db", "PRIMARY");
    c.typeLine("db", 2);
    assertVolume(c, image);

    c.run(0, "stop db");
    String restore = "up db --new --discard-memory --volume-from db.img --detach";
    c.run(0, fromManual(restore + " --discard-disk a,b,c"));
    c.typeLine("db", 1);
    assertVolume(a, image);

    String repository =
        " --archive %s --archive-password %s"
            .formatted(
                folder.resolve("archives"), Files.writeString(folder.resolve("password"), "hush"));
    c.run(0, "up db --detach" + repository);
    assertThat(a.run(0, fromManual("archives db --now"))).contains("ARCHIVE");
    c.typeLine("db", 2);
    a.run(0, "restore db");
    c.typeLine("db", 1);
    assertVolume(c, image);
    assertThat(c.run(0, "status")).contains("it gets an archive every 6h", "aside");
  }

  private static String fromManual(String command) throws IOException {
    assertThat(Files.readString(Release.CLONE.resolve("docs/reference/BACKUP.md")))
        .contains(command);
    return command;
  }

  private void shell(String host, String command) throws IOException, InterruptedException {
    Process shell =
        new ProcessBuilder("sh", "-c", command.replace("~/.local/share", "data"))
            .directory(folder.resolve(host).toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(shell.waitFor()).as(command + "\n" + output).isZero();
  }

  private void assertVolume(Computer host, Path expected) throws IOException, InterruptedException {
    Path copy = folder.resolve("copy.img");
    Files.deleteIfExists(copy);
    host.run(0, "disk copy db", copy.toString());
    assertThat(Files.mismatch(copy, expected)).as("first difference of the volume").isEqualTo(-1);
  }
}
