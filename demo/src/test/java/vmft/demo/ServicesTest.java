package vmft.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Cluster;

/** Compose files, with the real runtime, on one computer. */
@Tag("end-to-end")
class ServicesTest {
  private static final String VMFT = Path.of("../vmft").toAbsolutePath().toString();

  private static final String COMPOSE =
      """
      x-service: &service
        image: ./images:box
        init: true
      services:
        first:
          <<: *service
          command: ["echo $$(id -u) $$PWD $$COLOUR $$(ls /old) >/shared/seen"]
          volumes: [shared:/shared]
        web:
          <<: *service
          user: root
          command: ["cp /page /shared/index.html; exec httpd -f -h /shared"]
          volumes: [shared:/shared, ./page:/page:ro]
          ports: ["%d:80"]
          depends_on: {first: {condition: service_completed_successfully}}
          healthcheck: {test: [CMD, busybox, wget, -qO-, 127.0.0.1], interval: 1s, retries: 100}
        sick:
          <<: *service
          init: false
          command: ["trap 'echo good bye; exit' USR1; httpd -h /old; wget -qO- web/seen; while sleep 0.1; do :; done"]
          depends_on: {web: {condition: service_healthy}}
          healthcheck: {test: [CMD, busybox, "false"], interval: 1s, retries: 1}
      volumes:
        shared:
      """;

  /** Two layers on busybox; the second one empties a folder. */
  private static final String IMAGE =
      """
      base=$("$0" image --parts --package busybox-static | tail -n 1)
      mkdir -p one/old one/shared two/old && touch one/old/hidden two/old/shown two/old/.wh..wh..opq && chmod 777 one/shared
      tar -cf one.tar -C one . && tar -cf two.tar -C two .
      umoci init --layout images && umoci new --image images:box
      for layer in "$base" one.tar two.tar; do umoci raw add-layer --image images:box "$layer"; done
      umoci config --image images:box --architecture riscv64 --config.entrypoint busybox --config.entrypoint sh --config.entrypoint -c \\
        --config.user nobody --config.workingdir /old --config.env COLOUR=red --config.stopsignal SIGUSR1
      """;

  @TempDir private Path folder;

  @Test
  void servicesOfAComposeFileStartInOrderFindEachOtherAndEndCleanly() throws Exception {
    shell(IMAGE);
    int port = Cluster.freePort().port();
    Files.writeString(folder.resolve("compose.yaml"), COMPOSE.formatted(port));
    Files.writeString(folder.resolve("page"), "welcome");
    try (UserCommand up =
        start(
            "up",
            "compose-test",
            "--file",
            "compose.yaml",
            "--memory",
            "256",
            "--volume",
            "/volume:32M")) {
      awaitOutput(up, "service sick is unhealthy");
      awaitOutput(up, "sick | 65534 /old red shown");
      assertThat(get(port)).isEqualTo("welcome");
      TestCluster.await(
          "status shows it",
          () ->
              output("status", "compose-test")
                  .matches("(?s).*first has completed.*web is healthy.*sick is UNHEALTHY.*"));
      assertThat(type("exec", "compose-test", "--", "true").err())
          .contains("--service: first, web, sick");

      up.signal("TERM");
      assertThat(up.await()).as(up.err()).isZero();
      assertThat(up.out()).containsSubsequence("sick | good bye", "service web exited");
    }
  }

  @Test
  void serviceWhoseDependencyHasFailedEndsTheRun() throws Exception {
    shell(IMAGE);
    Files.writeString(
        folder.resolve("compose.yaml"),
        """
      services:
        migrate: {image: "./images:box", command: [exit 3], restart: no}
        web: {image: "./images:box", command: [echo too early], depends_on: {migrate: {condition: service_completed_successfully}}}
      """);
    try (UserCommand run =
        start(
            "run",
            "failing-test",
            "-f",
            "compose.yaml",
            "--memory",
            "192",
            "--volume",
            "/volume:16M")) {
      awaitOutput(run, "service web cannot start");
      assertThat(run.await()).isEqualTo(3);
      assertThat(run.out()).doesNotContain("too early");
    }
  }

  private void shell(String script) throws Exception {
    Path log = folder.resolve("shell.log");
    Process shell =
        new ProcessBuilder("sh", "-ec", script, VMFT)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    int code = shell.waitFor();
    assertThat(code).as(Files.readString(log)).isZero();
  }

  private UserCommand start(String... arguments) throws IOException {
    return UserCommand.start(
        folder,
        Map.of(
            "VMFT_CERTS",
            folder.resolve("none").toString(),
            "XDG_DATA_HOME",
            folder.resolve("data").toString()),
        arguments);
  }

  private UserCommand type(String... arguments) throws IOException, InterruptedException {
    try (UserCommand command = start(arguments)) {
      command.await();
      return command;
    }
  }

  private String output(String... arguments) {
    try {
      return type(arguments).out();
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Linux boots slowly beside other tests. */
  private static void awaitOutput(UserCommand command, String text) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(4);
    while (!command.out().contains(text)
        && command.handle().isAlive()
        && System.nanoTime() < deadline) {
      TimeUnit.MILLISECONDS.sleep(100);
    }
    assertThat(command.out()).as(command.err()).contains(text);
  }

  private static String get(int port) throws IOException {
    try (InputStream page = URI.create("http://127.0.0.1:" + port).toURL().openStream()) {
      return new String(page.readAllBytes(), UTF_8);
    }
  }
}
