package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.service.HealthCheck;
import vmft.service.Processor;
import vmft.service.Service;

/** Fetches with the real skopeo, only from files and from a registry on 127.0.0.1. */
@Tag("slow")
final class ImageStoreTest {
  private static final String RISCV = "riscv64";

  private static LocalRegistry registry;

  @TempDir Path folder;
  private final List<String> notes = new ArrayList<>();

  @BeforeAll
  static void startRegistry(@TempDir Path storage) throws Exception {
    registry = new LocalRegistry(storage, false);
  }

  @AfterAll
  static void stopRegistry() {
    registry.close();
  }

  private Image fetch(String reference) throws Exception {
    return fetch(reference, Processor.RISCV64);
  }

  private Image fetch(String reference, Processor preferred) throws Exception {
    assertThat(reference).as("a reference that stays here").matches("(\\./|127\\.0\\.0\\.1:).*");
    return new ImageStore(
            folder.resolve("store"),
            Files.createDirectories(folder.resolve("work")),
            notes::add,
            preferred)
        .fetch(new Service.Container(reference, folder, "--container"));
  }

  private AbstractStringAssert<?> refusalOf(String reference) {
    return assertThatThrownBy(() -> fetch(reference))
        .isInstanceOf(VmftException.class)
        .message()
        .startsWith("--container: " + reference + ": ")
        .doesNotContain("\n");
  }

  /** Has the layers and all settings of a {@link TinyImage}. */
  private static void assertIs(Image image, String name) throws IOException {
    List<String> files = new ArrayList<>();
    for (Layer layer : image.layers()) {
      try (HostileTar tar = HostileTar.open(layer.file(), bytes -> {})) {
        files.add(tar.next().getName());
      }
    }
    Duration unset = Duration.ZERO;
    assertThat(files).containsExactly("base", name);
    assertThat(image.config())
        .isEqualTo(
            new Image.Config(
                List.of("/start"),
                List.of(name),
                List.of("A=1"),
                Optional.of("70:70"),
                Optional.of("/srv"),
                List.of("/data"),
                Optional.of("SIGINT"),
                new HealthCheck(
                    List.of("CMD", "ready"), Duration.ofSeconds(2), unset, unset, unset, 4)));
  }

  @Test
  void ociFolderWithSeveralImagesNeedsATag() throws Exception {
    TinyImage two = TinyImage.oci(RISCV, "two");
    TinyImage.writeFolder(
        folder.resolve("oci"), Map.of("1", TinyImage.oci(RISCV, "one"), "2", two));
    Image image = fetch("./oci:2");

    assertIs(image, "two");
    assertThat(image.digest()).isEqualTo(two.digest());
    refusalOf("./oci").contains("append :TAG");
    refusalOf("./oci:3").contains("there is no such image");
  }

  @Test
  void readsSavedArchivesAndNoticesANewOne() throws Exception {
    Path archive = Files.write(folder.resolve("a.tar"), TinyImage.dockerArchive(RISCV, "docker"));
    assertIs(fetch("./a.tar"), "docker");

    Files.write(archive, TinyImage.oci(RISCV, "oci").ociArchive());
    assertIs(fetch("./a.tar"), "oci");
  }

  @Test
  void readsACompressedArchive() throws Exception {
    Files.write(folder.resolve("a.tar.gz"), Tar.gzip(TinyImage.dockerArchive(RISCV, "small")));

    assertIs(fetch("./a.tar.gz"), "small");
  }

  @Test
  void refusesFilesThatAreNoImage() throws Exception {
    Files.write(
        folder.resolve("cut.tar"), Arrays.copyOf(TinyImage.dockerArchive(RISCV, "a"), 3000));
    Files.write(folder.resolve("files.tar"), new Tar().file("app.py", "").bytes());
    Files.createDirectory(folder.resolve("app"));

    refusalOf("./absent.tar").contains("there is no file");
    refusalOf("./cut.tar").contains("a complete archive");
    refusalOf("./files.tar").contains("'docker save'");
    refusalOf("./app").contains("use --copy");
  }

  @Test
  void takesRiscVFromAnIndexAndPinsTheIndex() throws Exception {
    TinyImage index = TinyImage.index(TinyImage.oci("amd64", "pc"), TinyImage.oci(RISCV, "ours"));
    Image image = fetch(registry.put("many", "1", index));

    assertIs(image, "ours");
    assertThat(image.digest()).isEqualTo(index.digest());
    assertThat(image.processor()).isEqualTo(Processor.RISCV64);
  }

  @Test
  void keepsBothImagesOfAnIndexApart() throws Exception {
    TinyImage index = TinyImage.index(TinyImage.oci("amd64", "pc"), TinyImage.oci(RISCV, "ours"));
    String name = registry.put("both", "1", index);

    for (int round = 0; round < 2; round++) {
      assertIs(fetch(name, Processor.AMD64), "pc");
      assertIs(fetch(name, Processor.RISCV64), "ours");
    }
    assertThat(notes).filteredOn(it -> it.startsWith("Fetching")).hasSize(2);
  }

  @Test
  void takesAmd64IfThereIsNoRiscV() throws Exception {
    TinyImage pc = TinyImage.oci("amd64", "pc");
    for (TinyImage each : List.of(pc, TinyImage.index(TinyImage.oci("arm64", "arm"), pc))) {
      Image image = fetch(registry.put("translated", "1", each));

      assertIs(image, "pc");
      assertThat(image.processor()).isEqualTo(Processor.AMD64);
    }
  }

  @Test
  void imageForOtherPlatformsNamesThemAndFetchesNoLayer() throws Exception {
    TinyImage pc = TinyImage.oci("386", "pc");
    TinyImage index =
        TinyImage.index(pc, TinyImage.oci("arm64", "arm"), TinyImage.oci("unknown", "attestation"));

    refusalOf(registry.put("foreign", "index", index))
        .contains("only for linux/386, linux/arm64, and", "--platform linux/amd64");
    refusalOf(registry.put("foreign", "single", pc)).contains("only for linux/386, and");
    assertThat(folder.resolve("store/blobs")).doesNotExist();
  }

  @Test
  void unknownTagOrNameSaysSo() throws Exception {
    refusalOf(registry.put("known", "1", TinyImage.oci(RISCV, "a")) + "0")
        .contains("no such image");
    refusalOf(registry.address() + "/unknown").contains("no such image");
  }

  @Test
  void followsAMovedTagUnlessADigestPinsIt() throws Exception {
    String tag = registry.put("moving", "1", TinyImage.docker(RISCV, "old"));
    Image old = fetch(tag);
    assertIs(old, "old");
    assertThat(fetch(tag)).isEqualTo(old);
    assertThat(notes)
        .filteredOn(it -> it.startsWith("Fetching"))
        .containsExactly("Fetching " + tag + ", 2 layers");

    registry.put("moving", "1", TinyImage.docker(RISCV, "new"));
    Image moved = fetch(tag);
    assertIs(moved, "new");
    assertThat(moved.layers().get(0)).isEqualTo(old.layers().get(0));
    assertThat(fetch(tag + "@" + old.digest())).isEqualTo(old);
  }

  @Test
  void refusesAnotherImageThanTheDigestNames() throws Exception {
    TinyImage pinned = TinyImage.oci(RISCV, "pinned");
    TinyImage other = TinyImage.oci(RISCV, "other");
    String tag = registry.put("swapped", "1", pinned);
    registry.put("swapped", "2", other);
    Files.write(registry.fileOf(pinned.digest()), other.manifest());

    refusalOf(tag + "@" + pinned.digest()).containsIgnoringCase("digest");
  }

  @Test
  void refusesALayerThatDiffersFromItsDigest() throws Exception {
    TinyImage image = TinyImage.oci(RISCV, "damaged");
    String tag = registry.put("damaged", "1", image);
    byte[] layer = Tar.gzip(new Tar().file("damaged", "").bytes());
    for (Map.Entry<String, byte[]> blob : image.blobs().entrySet()) {
      if (Arrays.equals(blob.getValue(), layer)) {
        byte[] changed = layer.clone();
        changed[4] ^= 1; // the time in the header of gzip
        Files.write(registry.fileOf(blob.getKey()), changed);
      }
    }

    refusalOf(tag).containsIgnoringCase("digest");
  }

  @Test
  void withoutItsRegistryUsesTheEarlierImageAndWarns() throws Exception {
    String tag;
    Image image;
    try (LocalRegistry leaving = new LocalRegistry(folder.resolve("registry"), false)) {
      tag = leaving.put("app", "1", TinyImage.oci(RISCV, "app"));
      image = fetch(tag);
    }

    assertThat(fetch(tag)).isEqualTo(image);
    assertThat(notes).last().asString().startsWith("WARNING: ").contains("fetched before");
    Files.delete(image.layers().get(1).file());
    assertThatThrownBy(() -> fetch(tag))
        .hasMessageContaining("cannot reach its registry")
        .isInstanceOfSatisfying(
            VmftException.class, it -> assertThat(it.failure()).isEqualTo(Failure.UNREACHABLE));
  }

  @Test
  void outlastsShortTroubleAndTakesZstdWithAToken() throws Exception {
    try (RegistryGate gate = new RegistryGate(registry)) {
      String tag =
          gate.put(
              "hub",
              TinyImage.index(
                  TinyImage.oci("amd64", "pc"), TinyImage.zstd(new Tar().file("small", ""))));
      gate.refuse("manifests", 503, 1);
      Image image = fetch(tag);
      gate.refuse("manifests", 429, 2);

      assertThat(fetch(tag)).isEqualTo(image);
      assertThat(image.processor()).isEqualTo(Processor.RISCV64);
      assertThat(notes)
          .filteredOn(it -> it.startsWith("Fetching"))
          .containsExactly("Fetching " + tag + ", 1 layer");
      try (HostileTar tar = HostileTar.open(image.layers().get(0).file(), bytes -> {})) {
        assertThat(tar.next().getName()).isEqualTo("small");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"manifests, 429, rate limit", "blobs, 503, 503"})
  void cachedImageServesDuringLongTrouble(String kind, int status, String why) throws Exception {
    try (RegistryGate gate = new RegistryGate(registry)) {
      Image old = fetch(gate.put("troubled", TinyImage.oci(RISCV, "old")));
      String tag = gate.put("troubled", TinyImage.oci(RISCV, "new"));
      gate.refuse(kind, status, Integer.MAX_VALUE);
      notes.clear();

      assertThat(fetch(tag)).isEqualTo(old);
      assertThat(notes).hasSize(2).last().asString().contains(why, "fetched before");
      gate.refuse(kind, status, 0);
      assertIs(fetch(tag), "new");
    }
  }

  private byte[] programFor(String instructions) throws Exception {
    Files.writeString(folder.resolve("a.s"), ".globl _start\n_start: .zero 20000\n");
    Process compiler =
        new ProcessBuilder(
                "riscv64-unknown-elf-gcc", "-nostdlib", "-s", "-march=" + instructions, "a.s")
            .directory(folder.toFile())
            .start();
    assertThat(compiler.waitFor()).isZero();
    return Files.readAllBytes(folder.resolve("a.out"));
  }

  @Test
  void imageThatNeedsVectorsGivesWayToAmd64OrGetsAWarning() throws Exception {
    byte[] plain = programFor("rv64gc_zba_zbb");
    byte[] vectors = programFor("rv64gcv");
    TinyImage pc = TinyImage.oci("amd64", "pc");
    TinyImage library = TinyImage.zstd(new Tar().file("sh", plain).file("codec.so", vectors));
    TinyImage command = TinyImage.zstd(new Tar().file("sh", plain).file("start", vectors));
    TinyImage system = TinyImage.zstd(new Tar().file("sh", vectors));

    assertThat(fetch(registry.put("rva23", "1", TinyImage.index(library, pc))).processor())
        .isEqualTo(Processor.RISCV64);
    assertThat(notes).noneMatch(it -> it.contains("RVA23"));
    for (TinyImage each : List.of(command, system, system)) {
      notes.clear();
      assertIs(fetch(registry.put("rva23", "1", TinyImage.index(each, pc))), "pc");
      assertThat(notes).last().asString().contains("RVA23", "using its image for amd64");
    }
    assertThat(fetch(registry.put("rva23", "1", system)).processor()).isEqualTo(Processor.RISCV64);
    assertThat(notes).last().asString().contains("WARNING", "RVA23");
  }

  @Test
  void userWithoutASessionGetsARuntimeFolderWithPodmansLogins() throws Exception {
    Path own = Files.createDirectory(folder.resolve("own"));
    if (Files.getAttribute(own, "unix:uid").equals(0)) {
      Files.setAttribute(own, "unix:uid", 54321);
    }
    Object user = Files.getAttribute(own, "unix:uid");
    Map<String, String> environment = new HashMap<>(Map.of("TMPDIR", folder.toString()));
    ToolSettings.findLogins(environment, own);
    assertThat(Files.getAttribute(Path.of(environment.remove("XDG_RUNTIME_DIR")), "unix:uid"))
        .isEqualTo(user);

    Path podman = folder.resolve("podman-run-" + user);
    TinyImage.write(podman.resolve("containers/auth.json"), new byte[0]);
    Files.setAttribute(podman, "unix:uid", user);
    ToolSettings.findLogins(environment, own);
    assertThat(Path.of(environment.get("XDG_RUNTIME_DIR"), "containers/auth.json")).exists();
  }

  @Test
  void usesTheLoginThatDockerHasStored() throws Exception {
    try (LocalRegistry closed = new LocalRegistry(folder.resolve("registry"), true)) {
      TinyImage image = TinyImage.docker(RISCV, "private");
      String tag = closed.put("private", "1", image);
      refusalOf(tag).contains("'docker login'");

      String login = Base64.getEncoder().encodeToString(LocalRegistry.LOGIN.getBytes(UTF_8));
      TinyImage.write(
          folder.resolve(".docker/config.json"),
          "{\"auths\": {\"%s\": {\"auth\": \"%s\"}}}"
              .formatted(closed.address(), login)
              .getBytes(UTF_8));
      assertThat(fetchAtHome(tag)).contains("fetched " + image.digest());

      Files.writeString(folder.resolve(".docker/config.json"), "{\"credsStore\": \"fake\"}");
      assertThat(fetchAtHome(tag))
          .contains("docker-credential-fake has no login", "'skopeo login'");

      Path helper =
          Files.writeString(
              folder.resolve("docker-credential-fake"),
              "#!/bin/sh\n[ $(cat) = %s ] && echo '{\"Username\": \"anna\", \"Secret\": \"secret\"}'"
                  .formatted(closed.address()));
      assertThat(helper.toFile().setExecutable(true)).isTrue();
      assertThat(fetchAtHome(tag))
          .contains("Asking the registry for " + tag, "fetched " + image.digest());
    }
  }

  /** This only parses references, and fetches nothing. */
  @Test
  void loginsHaveTheNamesThatDockerGivesThem() {
    assertThat(
            List.of(
                "redis:8", "anna/app", "docker.io/anna/app", "a.example/app", "localhost:5000/app"))
        .map(it -> Reference.parse(it, folder).registry())
        .containsExactly(
            DockerLogins.HUB, DockerLogins.HUB, DockerLogins.HUB, "a.example", "localhost:5000");
  }

  private String fetchAtHome(String tag) throws IOException {
    ProcessBuilder user =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                FetchAtHome.class.getName(),
                tag)
            .redirectErrorStream(true);
    user.environment().clear();
    user.environment()
        .putAll(
            Map.of(
                "HOME",
                folder.toString(),
                "XDG_RUNTIME_DIR",
                folder.toString(),
                "PATH",
                folder + ":" + System.getenv("PATH")));

    return new String(user.start().getInputStream().readAllBytes(), UTF_8);
  }

  /** skopeo finds logins through the environment, which only a new process can have changed. */
  static final class FetchAtHome {
    private FetchAtHome() {}

    public static void main(String[] arguments) throws InterruptedException {
      Path home = Path.of(System.getenv("HOME"));
      Image image =
          new ImageStore(home.resolve("store"), home, System.out::println, Processor.RISCV64)
              .fetch(new Service.Container(arguments[0], home, "--container"));
      System.out.println("fetched " + image.digest());
    }
  }

  /** This only parses references, and fetches nothing. */
  @Test
  void onlyThisComputerMayDoWithoutTls() {
    assertThat(List.of("127.0.0.1:5000/a", "localhost/a:1"))
        .allMatch(it -> Reference.parse(it, folder).isOnLoopback());
    assertThat(List.of("127.0.0.1.example/a", "localhost.example/a", "localhost:5000"))
        .noneMatch(it -> Reference.parse(it, folder).isOnLoopback());
  }
}
