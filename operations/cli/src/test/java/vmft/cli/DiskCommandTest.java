package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import vmft.core.Daemon;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.tls.TlsSettings;

@Tag("slow")
final class DiskCommandTest {
  @TempDir private Path folder;
  private Path image;
  private Path copy;

  @BeforeEach
  void createImage() throws Exception {
    byte[] content = new byte[3_000_000];
    new Random(1).nextBytes(content);
    image = Files.write(folder.resolve("disk.img"), content);
    copy = folder.resolve("copy.img");
  }

  private static String run(ExitStatus expected, String... arguments) {
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output);
    CommandLine commands = Main.commandLine().setOut(writer).setErr(writer);
    assertThat(commands.execute(arguments)).as("%s", output).isEqualTo(expected.code());
    return output.toString();
  }

  @Test
  void copiesAndVerifiesImage() {
    assertThat(run(ExitStatus.OK, "disk", "copy", image.toString(), copy.toString(), "--verify"))
        .contains("copied 3000 kB", "verified: both disks have the digest");
    assertThat(copy).hasSameBinaryContentAs(image);
  }

  @Test
  void copyReplacesTheFileBehindALinkAndMakesItPrivate() throws Exception {
    Files.write(copy, new byte[3_000_000]);
    Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rw-r-----"));
    Path link = Files.createSymbolicLink(folder.resolve("latest"), copy);

    run(ExitStatus.OK, "disk", "copy", image.toString(), link.toString());

    assertThat(copy).hasSameBinaryContentAs(image);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy)))
        .isEqualTo("rw-------");
    assertThat(folder.toFile().list()).containsOnly("disk.img", "copy.img", "latest");
  }

  @Test
  void copyOfABackupThatIsCutShortIsRefused() throws Exception {
    run(ExitStatus.OK, "disk", "copy", image.toString(), copy.toString());
    Files.write(copy, new byte[1 << 20]);
    Path second = folder.resolve("second.img");

    for (String command : List.of("copy", "level")) {
      assertThat(run(ExitStatus.USAGE, "disk", command, copy.toString(), second.toString()))
          .contains("the complete copy had 3000000 bytes");
    }
    assertThat(second).doesNotExist();
  }

  @Test
  void backupGrowsWithItsDisk() throws Exception {
    for (int earlier : new int[] {0, 1_000_000}) {
      Files.write(copy, new byte[earlier]);
      run(ExitStatus.OK, "disk", "copy", image.toString(), copy.toString());
      assertThat(copy).hasSameBinaryContentAs(image);
    }
  }

  @Test
  void fileOfAnotherDiskIsNamedAndKept() throws Exception {
    Files.write(copy, new byte[4_000_000]);
    for (String command : List.of("copy", "level")) {
      assertThat(run(ExitStatus.FAILED, "disk", command, image.toString(), copy.toString()))
          .hasLineCount(1)
          .contains(copy + " has 4000000 bytes", image + " has 3000000", "copy to a new file");
    }
    assertThat(copy).hasBinaryContent(new byte[4_000_000]);
  }

  @ParameterizedTest
  @CsvSource({"copy, 3", "level, 3000000"})
  void sourceThatDiesLeavesTheBackupAsItWas(String command, int bytes) throws Exception {
    byte[] backup = Arrays.copyOf(new byte[] {1, 2, 3}, bytes);
    Files.write(copy, backup);
    CompletableFuture<Void> reading = new CompletableFuture<>();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    BlockStore file = FileStore.open(image, false);
    BlockStore stalling =
        (BlockStore)
            Proxy.newProxyInstance(
                BlockStore.class.getClassLoader(),
                new Class<?>[] {BlockStore.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("read")) {
                    reading.complete(null);
                    ended.join();
                  }
                  return method.getName().matches("isCached|readAtOnce")
                      ? false
                      : method.invoke(file, arguments);
                });
    try (Exports exports =
        new Exports(List.of(Export.forReaders("disk", stalling, folder, event -> {})))) {
      NbdServer server =
          NbdServer.start(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              TlsSettings.LOCAL_ONLY,
              exports,
              ServerSettings.DEFAULT,
              event -> {});
      String uri = "nbd://127.0.0.1:%d/disk".formatted(server.address().getPort());
      CompletableFuture<Void> closed = reading.thenRunAsync(server::close, Daemon.executor("test"));
      try {
        assertThat(run(ExitStatus.FAILED, "disk", command, uri, copy.toString()))
            .contains("connection to " + uri, copy + " is unchanged; repeat the command")
            .doesNotContain("frozen", "level");
      } finally {
        ended.complete(null);
        reading.complete(null);
        closed.join();
      }
    }
    assertThat(copy).hasBinaryContent(backup);
    assertThat(folder.toFile().list()).containsOnly("disk.img", "copy.img");
  }

  @Test
  void onlyATerminalGetsABar() {
    for (boolean terminal : List.of(true, false)) {
      StringWriter shown = new StringWriter();
      long start = System.nanoTime() - TimeUnit.MINUTES.toNanos(1);
      new DiskProgress(new PrintWriter(shown), terminal, start).at(1000, 2000, "");
      assertThat(shown.toString()).startsWith(terminal ? "\r[####" : "1 kB of 2 kB, ");
    }
  }

  @Test
  void levelsImage() throws Exception {
    byte[] changed = Files.readAllBytes(image);
    changed[1_000_000]++;
    Files.write(copy, changed);
    assertThat(run(ExitStatus.OK, "disk", "level", image.toString(), copy.toString()))
        .contains("compared 3000 kB and copied 65 kB that differed");
    assertThat(copy).hasSameBinaryContentAs(image);
  }

  @Test
  void reportsMissingSourceAndServer() {
    assertThat(run(ExitStatus.USAGE, "disk", "level", copy.toString(), image.toString()))
        .hasLineCount(1)
        .contains("file not found");
    assertThat(run(ExitStatus.UNREACHABLE, "disk", "info", "nbd://127.0.0.1:1/disk"))
        .hasLineCount(1)
        .contains("connection refused");
  }
}
