package vmft.service.guest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Folders;
import vmft.service.Amendment;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Processor;
import vmft.service.compose.ComposeFile;
import vmft.service.image.Image;
import vmft.service.image.Layer;

final class ReleaseTest {
  private static final String COMPOSE =
      """
      services:
        db:
          image: ./db
          environment: {PASSWORD: %s, B: b, A: a}
          volumes: ["./data:/data", "./data/sub/a.conf:/a.conf:ro", "named:/named", "./missing:/missing"]
          healthcheck: {test: ready, interval: 2s}
          ulimits: {nproc: 7, memlock: -1}
          networks: {z: {aliases: [base]}, default: {}}
          mem_limit: 64m
          cpus: 0.5
          tmpfs: [/tmp]
        web:
          build: {dockerfile_inline: FROM scratch, args: {TOKEN: build-secret}}
          command: [serve, "%s"]
          scale: 2
          ports: ["8000:80"]
          links: ["db:z", "db:a"]
          configs: [text]
          devices: [/dev/fuse]
          post_start: [{command: [hook], environment: {Z: z, Y: y}}]
          depends_on: {db: {condition: service_healthy}}
          deploy: {update_config: {failure_action: rollback}}
      configs: {text: {content: inline}}
      volumes: {named: }
      networks: {z: }
      """;

  private static final Image IMAGE =
      new Image(
          "sha256:0",
          Processor.AMD64,
          List.of(new Layer("layer", Path.of("file"))),
          Image.Config.withEnvironment(List.of()));

  @TempDir private Path folder;

  private Version version(String password, String argument, String conf) throws IOException {
    Files.writeString(Files.createDirectories(folder.resolve("data/sub")).resolve("a.conf"), conf);
    Path file =
        Files.writeString(
            folder.resolve("compose.yaml"),
            COMPOSE.formatted(password, argument).replace("./db", "./db\n    command: db"));
    Application application = ComposeFile.read(file, Map.of(), _ -> {});
    Map<String, Image> images =
        application.names().stream().collect(Collectors.toMap(it -> it, _ -> IMAGE));
    Parts parts = new Parts(Map.of(), _ -> true, _ -> {});
    return new Draft("shop", Processor.AMD64, application, images, parts, Optional.empty())
        .version(Map.of());
  }

  private static Release kept(Version version) {
    return Release.parse(version.files().get(".recipe")).orElseThrow();
  }

  private static Version again(Release release) {
    return Draft.of(release, "shop", Processor.AMD64).version(Map.of());
  }

  @Test
  void hostWithoutTheProjectMakesTheSameFiles() throws IOException {
    Version first = version("hush", "1", "1");
    Folders.delete(folder.resolve("data"));

    Version second = again(kept(first));

    assertThat(second.digest()).isEqualTo(first.digest());
    assertThat(second.parts()).isEqualTo(first.parts());
    assertThat(first.files().get(".machine")).contains("withdraws='web web-2'");
    assertThat(first.files().values()).noneMatch(it -> it.contains("build-secret"));
  }

  @Test
  void optionChangesOnlyItsServiceAndThatOnesCopies() throws IOException {
    Version first = version("hush", "1", "1");
    Release old = kept(first);
    Amendment option =
        new Amendment(
            Optional.empty(),
            Optional.empty(),
            Map.of("MODE", "fast"),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            HealthCheck.OF_IMAGE,
            Optional.empty());

    Version second =
        again(new Release(option.applyTo(old.application(), "web"), old.images(), old.files()));

    assertThat(second.digestOf("db")).isEqualTo(first.digestOf("db"));
    assertThat(second.release().changesFrom(old))
        .containsExactly("web: variable MODE", "web-2: variable MODE");
  }

  @Test
  void changesNameNoSecretAndOneServiceReturnsAlone() throws IOException {
    Version first = version("hush", "1", "1");
    Release second = kept(version("quiet", "2", "2"));

    assertThat(second.changesFrom(kept(first)))
        .containsExactly(
            "db: variable PASSWORD, files at /a.conf, files at /data",
            "web: command",
            "web-2: command");
    Release mixed = second.withServiceOf(kept(first), "db");
    assertThat(mixed.changesFrom(kept(first))).containsExactly("web: command", "web-2: command");
    assertThat(again(mixed).digestOf("db")).isEqualTo(first.digestOf("db"));
  }

  @Test
  void guestMakesTheHostReadNoFileThatItDoesNotKnow() throws IOException {
    Version first = version("hush", "1", "1");
    String json = first.files().get(".recipe");
    Draft draft = Draft.of(kept(first), "shop", Processor.AMD64);
    List<String> keys = draft.version(Map.of()).parts();
    Files.writeString(folder.resolve("data/private"), "secret");

    assertThatThrownBy(() -> keys.subList(1, keys.size()).forEach(draft::part))
        .hasMessageContaining("this host lacks them");
    assertThat(Release.parse(json.replace("\"files\":", "\"unknown\":"))).isEmpty();
    assertThat(Release.parse(json.replace("\"db\"", "\"d\\u001b\""))).isEmpty();
  }

  @Test
  void releaseOfTheLastFormatKeepsItsOptions() {
    String check = "{\"test\":[],\"times\":[0,0,0,0],\"retries\":0}";
    String json =
        """
        {"container":"redis:8","start":{"command":["serve"],"environment":{"PASSWORD":"hush"}},"check":%1$s,
         "copies":[{"target":"/www","source":"/home/www","name":"main%%www","key":"abc"}],"startsFirst":true,"sysctls":{},
         "image":{"digest":"sha256:0","processor":"AMD64","layers":["layer"],"entrypoint":[],"command":[],"environment":[],
                  "volumes":[],"check":%1$s}}
        """
            .formatted(check);

    Version version = again(Release.parse(json).orElseThrow());

    assertThat(version.files().get(".named"))
        .isEqualTo("--env PASSWORD\n--copy to /www\na command\n");
    assertThat(version.files().get("main/settings"))
        .contains("PASSWORD=hush", "/parts/abc", "starts_first='true'");
  }
}
