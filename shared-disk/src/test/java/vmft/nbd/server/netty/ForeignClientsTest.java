package vmft.nbd.server.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.sparse.Allocated;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.OwnerFile;
import vmft.tls.TlsSettings;

/**
 * Standard NBD clients against our server. {@code -Dvmft.fio.seconds=N} sets the duration of each
 * fio run.
 */
@Tag("slow")
final class ForeignClientsTest {
  private static final int SIZE = 48 << 20;
  private static final int ODD_SIZE = 1_000_003;
  private static final int FIO_SECONDS = Integer.getInteger("vmft.fio.seconds", 1);

  @TempDir private Path folder;
  private Path image;
  private Exports exports;
  private NbdServer server;
  private Tool tool;

  @BeforeEach
  void serve() throws IOException {
    tool = new Tool(folder, 60 + FIO_SECONDS);
    image = emptyFile("disk.img", SIZE);
    exports =
        new Exports(
            List.of(
                export("disk", image, false),
                export("odd", randomFile("odd.img", ODD_SIZE), false),
                export("fixed", randomFile("fixed.img", ODD_SIZE), true)));
    server =
        NbdServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            TlsSettings.LOCAL_ONLY,
            exports,
            ServerSettings.DEFAULT,
            event -> {});
  }

  private static Export export(String name, Path file, boolean readOnly) throws IOException {
    return new Export(name, FileStore.open(file, readOnly), OwnerFile.beside(file), event -> {});
  }

  private Path emptyFile(String name, long bytes) throws IOException {
    Path file = folder.resolve(name);
    try (RandomAccessFile made = new RandomAccessFile(file.toFile(), "rw")) {
      made.setLength(bytes);
    }
    return file;
  }

  private Path randomFile(String name, int bytes) throws IOException {
    byte[] content = new byte[bytes];
    new Random(bytes).nextBytes(content);
    return Files.write(folder.resolve(name), content);
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    exports.close();
  }

  private String uri(String export) {
    return "nbd://127.0.0.1:" + server.address().getPort() + "/" + export;
  }

  private String run(String... command) throws IOException, InterruptedException {
    Tool.Result result = tool.run(command);
    assertThat(result.status()).as(result.said()).isZero();
    return result.said();
  }

  @Test
  void nbdinfoListsExportsAndFeatures() throws Exception {
    Tool.assumeInstalled("nbdinfo");
    assertThat(run("nbdinfo", "--list", uri("")))
        .contains("export=\"disk\"", "export=\"odd\"", "export=\"fixed\"");
    assertThat(run("nbdinfo", uri("odd")))
        .contains(
            "newstyle-fixed without TLS, using structured packets",
            "export-size: 1000003",
            "can_flush: true",
            "can_fua: true",
            "can_multi_conn: true",
            "can_trim: true",
            "can_zero: true",
            "is_read_only: false");
    assertThat(run("nbdinfo", uri("fixed"))).contains("is_read_only: true");
    assertThat(run("nbdinfo", "--map", uri("disk"))).contains(SIZE + "").contains("hole,zero");
    assertThat(tool.run("nbdinfo", uri("none")).said()).contains("none");
  }

  @Test
  void nbdcopyCopiesBothWays() throws Exception {
    Tool.assumeInstalled("nbdcopy");
    Path source = randomFile("source", SIZE);
    run("nbdcopy", source.toString(), uri("disk"));
    assertThat(Files.mismatch(image, source)).isNegative();
    run("nbdcopy", uri("disk"), folder.resolve("back").toString());
    assertThat(Files.mismatch(folder.resolve("back"), source)).isNegative();
    run("nbdcopy", uri("fixed"), folder.resolve("fixed-back").toString());
    assertThat(Files.mismatch(folder.resolve("fixed-back"), folder.resolve("fixed.img")))
        .isNegative();
  }

  @Test
  void qemuIoWorksAtAnyOffset() throws Exception {
    Tool.assumeInstalled("qemu-io");
    String said =
        qemuIo(
            "disk",
            "write -P 0x55 1000 5001",
            "read -P 0x55 1000 5001",
            "read -P 0 0 1000",
            "read -P 0 6001 999",
            "write -P 0x66 1M 2M",
            "write -z 1M 1M",
            "write -z -u 2M 64k",
            "read -P 0 1M 1M",
            "read -P 0 2M 64k",
            "read -P 0x66 2112k 960k",
            "write -f -P 0x77 4M 4k",
            "flush",
            "discard 1M 1M",
            "aio_write -P 1 8M 64k",
            "aio_write -P 2 9M 64k",
            "aio_flush",
            "read -P 1 8M 64k",
            "read -P 2 9M 64k");
    assertThat(said).doesNotContain("verification failed", "failed");
    byte[] file = Files.readAllBytes(image);
    assertThat(file[1000]).isEqualTo((byte) 0x55);
    assertThat(file[6000]).isEqualTo((byte) 0x55);
    assertThat(file[4 << 20]).isEqualTo((byte) 0x77);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void discardedRangesAreHolesForClientsAndHost() throws Exception {
    Tool.assumeInstalled("qemu-io");
    Tool.assumeInstalled("nbdinfo");
    qemuIo("disk", "write -P 1 0 48M", "flush");
    assertThat(run("nbdinfo", "--map", uri("disk"))).doesNotContain("hole");
    long full = Allocated.bytes(image);
    qemuIo("disk", "discard 8M 16M", "write -z -u 24M 8M", "flush");
    assertThat(full - Allocated.bytes(image)).isEqualTo(24 << 20);
    assertThat(run("nbdinfo", "--map", uri("disk")).lines().map(String::strip))
        .containsExactly(
            "0     8388608    0  data",
            "8388608    25165824    3  hole,zero",
            "33554432    16777216    0  data");
  }

  private String qemuIo(String export, String... commands) throws Exception {
    String[] command = new String[4 + 2 * commands.length];
    command[0] = "qemu-io";
    command[1] = "-f";
    command[2] = "raw";
    for (int i = 0; i < commands.length; i++) {
      command[3 + 2 * i] = "-c";
      command[4 + 2 * i] = commands[i];
    }
    command[command.length - 1] = uri(export);
    return tool.run(command).said();
  }

  @Test
  void requestOutOfRangeFailsAlone() throws Exception {
    Tool.assumeInstalled("qemu-io");
    assertThat(qemuIo("disk", "write 48M 4k", "read 48M 4k", "read 0 4k"))
        .contains("write failed", "read failed", "read 4096/4096 bytes at offset 0");
  }

  @Test
  void qemuImgConvertsAndCompares() throws Exception {
    Tool.assumeInstalled("qemu-img");
    Path source = randomFile("source", SIZE);
    run("qemu-img", "convert", "-n", "-f", "raw", "-O", "raw", source.toString(), uri("disk"));
    assertThat(run("qemu-img", "compare", "-f", "raw", "-F", "raw", source.toString(), uri("disk")))
        .contains("identical");
    Path qcow = folder.resolve("copy.qcow2");
    run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", uri("disk"), qcow.toString());
    assertThat(run("qemu-img", "compare", "-f", "qcow2", "-F", "raw", qcow.toString(), uri("disk")))
        .contains("identical");
  }

  @ParameterizedTest
  @CsvSource({"randrw, 4k, 16", "randwrite, 1k-256k, 8", "write, 1M, 4"})
  void fioVerifiesWhatItWrites(String pattern, String size, int depth) throws Exception {
    Tool.assumeInstalled("fio");
    String said =
        run(
            "fio",
            "--name=verify",
            "--ioengine=nbd",
            "--uri=" + uri("disk"),
            "--rw=" + pattern,
            size.contains("-") ? "--bsrange=" + size : "--bs=" + size,
            "--iodepth=" + depth,
            "--size=" + SIZE,
            "--time_based",
            "--runtime=" + FIO_SECONDS,
            "--verify=crc32c",
            "--verify_fatal=1",
            "--verify_backlog=512",
            "--fsync=64",
            "--randseed=7");
    assertThat(said).contains("err= 0").doesNotContain("verify: bad");
  }
}
