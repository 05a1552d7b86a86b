package vmft.service.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.service.Processor;
import vmft.service.Service;

/** A script stands for the operator's tool. */
final class ImageBuilderTest {
  private static final String ID = "a".repeat(64);
  private static final String TOOL =
      """
      echo "$*"
      for word in "$@"; do
        case $word in
          --iidfile=*) echo sha256:%s >"${word#*=}" ;;
          --output=* | docker-archive:*) echo archive >"${word#*[=:]}" ;;
        esac
      done
      """
          .formatted(ID);

  @TempDir Path folder;
  private final List<String> notes = new ArrayList<>();

  private void install(String name, String script) throws IOException {
    assertThat(
            Files.writeString(folder.resolve(name), "#!/bin/sh\n" + script)
                .toFile()
                .setExecutable(true))
        .isTrue();
  }

  private Service.Container build() throws InterruptedException {
    return new ImageBuilder(
            folder.resolve("built"),
            folder,
            Map.of("PATH", folder.toString(), "HOME", folder.toString()),
            notes::add)
        .archive(
            new Service.Build(
                "/app", Optional.empty(), List.of("--target=small"), Optional.empty(), "here"),
            Processor.RISCV64,
            true);
  }

  @ParameterizedTest
  @CsvSource({"buildah,push", "podman,save", "docker,save"})
  void buildsForRiscVAndSavesEachImageOnce(String tool, String saving) throws Exception {
    install(tool, TOOL);

    assertThat(build()).isEqualTo(build());
    assertThat(folder.resolve("built/" + ID)).hasContent("archive");
    assertThat(notes.get(1))
        .startsWith("  build --platform=linux/riscv64 ")
        .endsWith(" --target=small /app");
    assertThat(notes).filteredOn(it -> it.startsWith("  " + saving)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "buildah, Error: creating build container: localhost/pc: image not known, exit 125",
    "buildah, WARNING: image platform (amd64) does not match the expected platform (riscv64), true",
    "docker, ERROR: failed to solve: no match for platform in manifest, exit 1"
  })
  void buildsForAmd64IfTheBaseImageHasNoRiscV(String tool, String words, String end)
      throws Exception {
    install(tool, "case $* in *riscv64*) echo '%s'; %s ;; esac\n".formatted(words, end) + TOOL);
    build();

    assertThat(notes)
        .filteredOn(it -> it.startsWith("  build"))
        .last()
        .asString()
        .contains("--platform=linux/amd64");
    assertThat(notes).noneMatch(it -> it.matches("(?i) *error.*"));
  }

  @Test
  void troubleOfTheRegistryNeverSelectsAmd64() throws Exception {
    install(
        "buildah",
        """
        case $* in *--pull-never*) why='image not known' ;; *) why=toomanyrequests ;; esac
        echo "Error: creating build container: $why"; exit 125
        """);

    assertThatThrownBy(this::build).hasMessageContaining("rate limit");
    assertThat(notes).noneMatch(it -> it.contains("amd64"));
  }

  @Test
  void onlyBuildxIsToldToLoad() throws Exception {
    install("docker", TOOL);
    build();
    assertThat(notes).noneMatch(it -> it.contains("--load"));

    install("docker", "[ $2 != --help ] || echo '  --load  Shorthand'\n" + TOOL);
    build();
    assertThat(notes).anyMatch(it -> it.contains(" --load --target"));
  }

  @Test
  void shortNamesMeanDockerHubBesideTheSettingsOfTheHost() throws Exception {
    Files.writeString(
        Files.createDirectories(folder.resolve(".config/containers")).resolve("registries.conf"),
        "[[registry]]\n");
    install("podman", "/bin/cat $CONTAINERS_REGISTRIES_CONF\n" + TOOL);
    build();

    assertThat(notes)
        .containsSequence("  unqualified-search-registries = [\"docker.io\"]", "  [[registry]]");
  }

  @Test
  void takesRuncWhereCrunRefusesTheHost() throws Exception {
    install(
        "buildah",
        "case $* in push* | *=runc*) ;; *) echo cgroups in hybrid mode not supported; exit 1 ;; esac\n"
            + TOOL);
    assertThatThrownBy(this::build).hasMessageEndingWith("apt-get install runc");
    install("runc", "");
    build();

    assertThat(folder.resolve("built/" + ID)).hasContent("archive");
    assertThat(notes).noneMatch(it -> it.contains("amd64"));
  }

  @Test
  void saysWhatToInstall() throws IOException {
    assertThatThrownBy(this::build)
        .hasMessageContaining("here: a build needs buildah, podman or docker");
    install("podman", "echo exec /bin/sh: exec format error >&2; exit 1");
    assertThatThrownBy(this::build)
        .hasMessageContaining("'podman build' has failed; RUN needs an emulator");
  }

  @ParameterizedTest
  @CsvSource({"enforcing,docker.io,false", "permissive,docker.io,true", "enforcing,b.example,true"})
  void searchListThatWouldAskTheUserMeansDockerHub(String mode, String other, boolean stays)
      throws Exception {
    Files.writeString(
        Files.createDirectories(folder.resolve(".config/containers")).resolve("registries.conf"),
        "unqualified-search-registries = [\"a.example\",\n \"%s\"]\nshort-name-mode = \"%s\"\n"
            .formatted(other, mode));
    install(
        "podman",
        "/bin/cat ${CONTAINERS_REGISTRIES_CONF:-$HOME/.config/containers/registries.conf}\n"
            + TOOL);
    build();

    assertThat(notes.get(1)).endsWith(stays ? " = [\"a.example\"," : " = [\"docker.io\"]");
    assertThat(notes).contains("  short-name-mode = \"%s\"".formatted(mode));
  }

  @Test
  void unresolvedShortNameIsNoMatterOfThePlatform() throws IOException {
    install(
        "buildah",
        "echo Error: creating build container: short-name resolution enforced but cannot prompt without a TTY; exit 125");
    assertThatThrownBy(this::build)
        .hasMessageEndingWith("write the registry before its name in FROM");
  }

  @Test
  void builderGetsTheLoginsOfDockersHelper() throws Exception {
    Files.writeString(
        Files.createDirectory(folder.resolve(".docker")).resolve("config.json"),
        "{\"credsStore\": \"fake\", \"auths\": {\"a.example\": {}, \"locked.example\": {}}}");
    install(
        "docker-credential-fake",
        "[ $(/bin/cat) = a.example ] && echo '{\"Username\": \"a\", \"Secret\": \"b\"}'");
    install("buildah", "[ $1 != build ] || /bin/cat $DOCKER_CONFIG/config.json\n" + TOOL);
    build();

    assertThat(notes.get(1)).contains("{\"a.example\":{\"auth\":\"YTpi\"},\"locked.example\":{}}");
  }
}
