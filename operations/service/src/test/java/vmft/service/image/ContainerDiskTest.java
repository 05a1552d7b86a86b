package vmft.service.image;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Packs with the real sqfstar, and looks at the result with unsquashfs. */
@Tag("slow")
final class ContainerDiskTest {
  @TempDir Path folder;

  private Path pack(Tar layer) throws Exception {
    return pack(layer.bytes());
  }

  private Path pack(byte[]... layers) throws Exception {
    ContainerDisk disk = new ContainerDisk();
    for (int i = 0; i < layers.length; i++) {
      Path file = Files.write(Files.createTempFile(folder, "layer", ""), layers[i]);
      disk.add(Integer.toString(i), new Layer(file.getFileName().toString(), file));
    }
    return write(disk);
  }

  private Path write(ContainerDisk disk) throws Exception {
    Path file = Files.createTempDirectory(folder, "disk").resolve("disk");
    disk.write(file, line -> {});
    return file;
  }

  private static String run(String... command) throws Exception {
    Process tool = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(tool.getInputStream().readAllBytes(), UTF_8);
    assertThat(tool.waitFor()).as(output).isZero();
    return output;
  }

  /** Lines of {@code MODE USER/GROUP PATH}, without the root. */
  private static List<String> list(Path disk) throws Exception {
    return run("unsquashfs", "-lln", disk.toString())
        .lines()
        .filter(it -> it.contains("squashfs-root/"))
        .map(it -> it.replaceFirst("^(\\S+) +(\\S+) .*? squashfs-root/", "$1 $2 "))
        .toList();
  }

  private static String content(Path disk, String path) throws Exception {
    return run("unsquashfs", "-cat", disk.toString(), path);
  }

  private AbstractStringAssert<?> refusalOf(Tar layer) {
    return refusalOf(layer.bytes());
  }

  private AbstractStringAssert<?> refusalOf(byte[] layer) {
    return assertThatThrownBy(() -> pack(layer))
        .isInstanceOf(IOException.class)
        .message()
        .startsWith("the layer ")
        .doesNotContain("\n");
  }

  @Test
  void keepsOwnersModesAndTimes() throws Exception {
    Path disk =
        pack(
            new Tar()
                .folder("./", 0750)
                .folder("./tmp/", 01777)
                .add(
                    "bin/su",
                    TarConstants.LF_NORMAL,
                    "program".getBytes(UTF_8),
                    entry -> {
                      entry.setMode(06755);
                      entry.setIds(999, 70);
                      entry.setNames("root", "root");
                      entry.setModTime(1_000_000_000_000L);
                    })
                .extended("uid", "3000000")
                .file("tmp/far", "")
                .add("tmp/pipe", TarConstants.LF_FIFO, entry -> {})
                .symbolicLink("sh", "/bin/../bin/su"));

    assertThat(list(disk))
        .containsExactly(
            "drwxr-x--- 0/0 0",
            "drwxr-xr-x 0/0 0/bin",
            "-rwsr-sr-x 999/70 0/bin/su",
            "lrwxrwxrwx 0/0 0/sh -> /bin/../bin/su",
            "drwxrwxrwt 0/0 0/tmp",
            "-rw-r--r-- 3000000/0 0/tmp/far",
            "prw-r--r-- 0/0 0/tmp/pipe");
    assertThat(run("unsquashfs", "-lls", "-UTC", disk.toString()))
        .contains("2001-09-09 01:46 squashfs-root/0/bin/su");
    assertThat(content(disk, "0/bin/su")).isEqualTo("program");
  }

  @Test
  void keepsFileCapabilitiesThatAreNoText() throws Exception {
    String value = "\1\0\0\2\300\n\377" + "\0".repeat(13);
    byte[] header = ("57 SCHILY.xattr.security.capability=" + value + "\n").getBytes(ISO_8859_1);
    Path disk =
        pack(
            new Tar()
                .file("before", "x")
                .add("pax", TarConstants.LF_PAX_EXTENDED_HEADER_LC, header, entry -> {})
                .file("ping", "x"));

    assertThat(Files.readString(disk, ISO_8859_1)).contains("capability\24\0\0\0" + value);
  }

  /**
   * If the closing blocks were split over two writes, sqfstar could exit between them, and break
   * the pipe.
   */
  @Test
  void closingBlocksAreAWriteOfTheirOwn() throws Exception {
    ContainerDisk disk = new ContainerDisk();
    disk.add(
        "0", new Layer("a", Files.write(folder.resolve("a"), new Tar().file("a", "x").bytes())));
    ByteArrayOutputStream pipe = new ByteArrayOutputStream();
    BufferedOutputStream buffer = new BufferedOutputStream(pipe);
    disk.writeTar(buffer, (path, bytes) -> {}, line -> {});
    pipe.reset();
    buffer.close();

    assertThat(pipe.toByteArray()).isEqualTo(new byte[2 * Tar.BLOCK]);
  }

  @Test
  void hardLinksShareTheirFile() throws Exception {
    String far = "long".repeat(40);
    Path disk = pack(new Tar().file(far, "same").hardLink("b", "./" + far).hardLink("c", "b"));
    Path out = folder.resolve("out");
    run("unsquashfs", "-d", out.toString(), disk.toString());

    assertThat(out.resolve("0/c")).hasContent("same");
    assertThat(Files.getAttribute(out.resolve("0/b"), "unix:nlink")).isEqualTo(3);
  }

  @Test
  void keepsLongAndForeignNames() throws Exception {
    List<String> names =
        List.of(
            "Főtanúsítvány 証明書.crt",
            "a".repeat(97),
            "b".repeat(98),
            "c".repeat(99),
            "é".repeat(127),
            "back\\slash *",
            ("d".repeat(200) + "/").repeat(15) + "x".repeat(255));
    Tar layer = new Tar().symbolicLink("link", "/" + "é".repeat(200));
    names.forEach(name -> layer.file(name, "x"));

    assertThat(list(pack(layer)))
        .containsAll(names.stream().map(it -> "-rw-r--r-- 0/0 0/" + it).toList())
        .contains("lrwxrwxrwx 0/0 0/link -> /" + "é".repeat(200));
  }

  @Test
  void longLinksKeepTheStartOfTheirTarget() throws Exception {
    String far = "a".repeat(120);
    Tar layer = new Tar().symbolicLink("a", "/" + far).symbolicLink("b", "../../" + far);

    assertThat(list(pack(layer.extended("uid", "3000000").symbolicLink(far, "./" + far))))
        .contains(
            "lrwxrwxrwx 0/0 0/a -> /" + far,
            "lrwxrwxrwx 0/0 0/b -> ../../" + far,
            "lrwxrwxrwx 3000000/0 0/" + far + " -> ./" + far);
  }

  @Test
  void whiteoutsBecomeThoseOfOverlayfs() throws Exception {
    Path disk =
        pack(
            new Tar().file("etc/old", "").bytes(),
            new Tar().file("etc/.wh.old", "").file("etc/.wh.new", "").file("etc/new", "").bytes());

    assertThat(list(disk))
        .filteredOn(it -> it.contains("etc/"))
        .containsExactly(
            "-rw-r--r-- 0/0 0/etc/old", "-rw-r--r-- 0/0 1/etc/new", "c--------- 0/0 1/etc/old");
    assertThat(run("unsquashfs", "-lls", disk.toString())).containsPattern("c-{9} \\S+ +0, +0 ");
  }

  @Test
  void emptiedOrReplacedFolderIsOpaque() throws Exception {
    String name = "a".repeat(120);
    Path emptied = pack(new Tar().file(name + "/new", "").file(name + "/.wh..wh..opq", ""));
    Path replaced = pack(new Tar().file(".wh." + name, "").file(name + "/new", ""));

    assertThat(list(emptied)).noneMatch(it -> it.contains(".wh."));
    assertThat(Files.readString(emptied, ISO_8859_1)).contains("overlay.opaque\1\0\0\0y");
    assertThat(replaced).hasSameBinaryContentAs(emptied);
    assertThat(attributesOfFolder(emptied, name)).isZero();
    assertThat(attributesOfFolder(emptied, "0")).isEqualTo(-1);
  }

  /**
   * The number of the set of extended attributes of the first entry with this name, or -1. Only
   * root could unpack them, so this reads the tables, which are not compressed.
   */
  private static int attributesOfFolder(Path disk, String name) throws IOException {
    ByteBuffer image = ByteBuffer.wrap(Files.readAllBytes(disk)).order(ByteOrder.LITTLE_ENDIAN);
    int inodes = (int) image.getLong(64) + 2;
    String typeAndName = "\1\0" + (char) (name.length() - 1) + "\0" + name;
    int entry =
        Files.readString(disk, ISO_8859_1).indexOf(typeAndName, (int) image.getLong(72)) - 4;
    int inode = inodes + image.getShort(entry);
    boolean isExtended = image.getShort(inode) == 8;
    return isExtended ? image.getInt(inode + 36) : -1;
  }

  @Test
  void equalLayersGiveEqualBytesHoweverTheyAreCompressed() throws Exception {
    byte[] layer = new Tar().file("a/b", "x".repeat(300_000)).symbolicLink("c", "a").bytes();
    Path plain = pack(layer);

    assertThat(pack(Tar.gzip(layer))).hasSameBinaryContentAs(plain);
    assertThat(pack(Zstd.compress(layer))).hasSameBinaryContentAs(plain);
    assertThat(run("unsquashfs", "-mkfs-time", plain.toString()).strip()).isEqualTo("0");
    assertThat(
            run("unsquashfs", "-lls", "-UTC", plain.toString())
                .lines()
                .filter(it -> it.endsWith("squashfs-root")))
        .singleElement()
        .asString()
        .contains("1970-01-01");
  }

  @Test
  void emptyLayerIsAnEmptyFolder() throws Exception {
    assertThat(list(pack(new Tar().bytes(), new byte[0])))
        .containsExactly("drwxr-xr-x 0/0 0", "drwxr-xr-x 0/0 1");
  }

  /** {@code umoci insert} writes such layers, and Docker takes them. */
  @Test
  void layerMayEndRightAfterItsLastFile() throws Exception {
    byte[] layer = Arrays.copyOf(new Tar().file("a", "all").bytes(), Tar.BLOCK + 3);

    assertThat(content(pack(layer), "0/a")).isEqualTo("all");
    assertThat(content(pack(Tar.gzip(layer)), "0/a")).isEqualTo("all");
  }

  @Test
  void copiesAFolderWithItsLinksAndNoticesChanges() throws Exception {
    Path source = Files.createDirectory(folder.resolve("source"));
    Path script = Files.writeString(source.resolve("run"), "one");
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-x---"));
    Files.createSymbolicLink(source.resolve("up"), Path.of(".."));
    ContainerDisk disk = new ContainerDisk();
    CopiedFiles copy = new CopiedFiles(source, false, line -> {});

    disk.add("0", copy);

    assertThat(new CopiedFiles(source, false, line -> {}).key()).isEqualTo(copy.key());
    assertThat(list(write(disk)))
        .endsWith(
            "-rwxr-x--- 0/0 0/content/run",
            "lrwxrwxrwx 0/0 0/content/up -> ..",
            "-r-------- 0/0 0/content.vmft-sums");
    Files.writeString(script, "longer");
    assertThat(new CopiedFiles(source, false, line -> {}).key()).isNotEqualTo(copy.key());
    assertThatThrownBy(() -> write(disk)).hasMessageContaining("it has just changed");
  }

  @Test
  void absoluteNamesStayInsideTheLayer() throws Exception {
    Path outside = folder.resolve("outside");

    assertThat(list(pack(new Tar().file(outside.toString(), "").file("//1/./b", ""))))
        .contains("-rw-r--r-- 0/0 0" + outside, "-rw-r--r-- 0/0 0/1/b");
    assertThat(outside).doesNotExist();
  }

  @Test
  void leavesOutDevicesAndAttributesOfALayer() throws Exception {
    Path disk =
        pack(
            new Tar()
                .add("disk", TarConstants.LF_BLK, entry -> entry.setDevMajor(254))
                .add("memory", TarConstants.LF_CHR, entry -> entry.setDevMajor(1))
                .extended("SCHILY.xattr.trusted.overlay.redirect", "/1")
                .folder("a/", 0755));

    assertThat(list(disk)).containsExactly("drwxr-xr-x 0/0 0", "drwxr-xr-x 0/0 0/a");
    assertThat(Files.readString(disk, ISO_8859_1)).doesNotContain("redirect");
  }

  @Test
  void refusesNamesThatLeadOut() {
    Stream.of("../1/a", "a/../../b", "../.wh.1", "../.wh..wh..opq", ".wh...")
        .forEach(name -> refusalOf(new Tar().file(name, "")).contains("leads out"));
    refusalOf(new Tar().file("a/.wh.", "")).contains("without a name");
  }

  @Test
  void refusesEntriesBelowLinks() {
    Stream.of("a/b", "a/.wh.b", "a/.wh..wh..opq")
        .forEach(name ->
            refusalOf(new Tar().symbolicLink("a", "../1").file(name, "")).contains("below a"));
    refusalOf(new Tar().file("a/b", "").symbolicLink("a", "../1")).contains("twice");
    refusalOf(new Tar().symbolicLink(".", "/")).contains("twice");
  }

  @Test
  void refusesHardLinksToAnythingButAnEarlierFile() {
    refusalOf(new Tar().hardLink("a", "../1/b")).contains("leads out");
    refusalOf(new Tar().hardLink("a", "/etc/hostname")).contains("no earlier file");
    refusalOf(new Tar().hardLink("a", "a")).contains("no earlier file");
    refusalOf(new Tar().folder("b/", 0755).hardLink("a", "b")).contains("no earlier file");
  }

  @Test
  void refusesDuplicatesExceptOfFolders() throws Exception {
    refusalOf(new Tar().file("a", "").file("./a", "")).contains("twice");
    refusalOf(new Tar().file("a", "").folder("a/", 0755)).contains("twice");
    assertThat(list(pack(new Tar().folder("a/", 0755).folder("a/", 0700))))
        .endsWith("drwx------ 0/0 0/a");
  }

  @Test
  void refusesWhatLinuxCannotStore() {
    refusalOf(new Tar().file("a".repeat(256), "")).contains("too long");
    refusalOf(new Tar().file("a/".repeat(2100) + "a", "")).contains("too long");
    refusalOf(new Tar().file("a\0\n\033[2J", "")).contains("a???[2J");
    refusalOf(new Tar().symbolicLink("a", "b".repeat(5000))).contains("no valid target");
    refusalOf(new Tar().extended("uid", "4294967296").file("a", "")).contains("no valid owner");
  }

  @Test
  void refusesHugeHeaders() {
    Tar row = new Tar();
    Tar lasting = new Tar();
    for (int i = 0; i < 1100; i++) {
      row.add("pax", TarConstants.LF_PAX_EXTENDED_HEADER_LC, Tar.paxLine("a", "b"), entry -> {});
    }
    for (int i = 0; i < 3; i++) {
      byte[] line = Tar.paxLine("key" + i, "x".repeat(500_000));
      lasting.add("pax", TarConstants.LF_PAX_GLOBAL_EXTENDED_HEADER, line, entry -> {});
      lasting.file("file" + i, "");
    }

    refusalOf(new Tar().file("a".repeat(2 << 20), "")).contains("headers of at most");
    refusalOf(row.file("a", "")).contains("header");
    refusalOf(lasting).contains("headers of at most");
  }

  @Test
  void refusesHugeSizesBeforeItReadsThem() {
    String limit = Long.toString(ContainerDisk.MAX_BYTES);

    refusalOf(new Tar().extended("size", limit + "0").file("a", "")).contains("at most 24 GiB");
    refusalOf(new Tar().file("a", "x").extended("size", limit).file(".wh.ignored", ""))
        .contains("at most 24 GiB");
    refusalOf(new Tar().extended("GNU.sparse.size", "-1").file("a", "")).isNotEmpty();
  }

  @Test
  void refusesTooManyEntries() throws IOException {
    ContainerDisk.Limits limits = new ContainerDisk.Limits(folder);
    for (int i = 0; i < ContainerDisk.MAX_ENTRIES; i++) {
      limits.spend("a", 0);
    }

    assertThatThrownBy(() -> limits.spend("a", 0)).hasMessageContaining("at most 1000000 files");
  }

  @Test
  void refusesLayersThatAreCutOffOrNoTar() throws IOException {
    byte[] layer = new Tar().file("a", "x".repeat(Tar.BLOCK)).file("b", "y").bytes();

    for (int length : List.of(100, Tar.BLOCK + 100, 2 * Tar.BLOCK + 100, 3 * Tar.BLOCK)) {
      refusalOf(Arrays.copyOf(layer, length)).containsPattern("cut off|Truncated");
    }
    for (byte[] packed : List.of(Tar.gzip(layer), Zstd.compress(layer))) {
      refusalOf(Arrays.copyOf(packed, packed.length / 2)).isNotEmpty();
    }
    refusalOf("<html>".repeat(200).getBytes(UTF_8)).isNotEmpty();
  }
}
