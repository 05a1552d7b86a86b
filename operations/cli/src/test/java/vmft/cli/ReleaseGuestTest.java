package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.ReleaseModel.Service;
import vmft.core.FreePorts;
import vmft.testing.Wait;

/**
 * Types a seeded sequence of commands at a real guest, and compares it with {@link ReleaseModel}.
 */
@Tag("campaign")
final class ReleaseGuestTest {
  private static final int STEPS = Integer.getInteger("vmft.steps", 20);
  private static final long SEED = Long.getLong("vmft.seed", 1);
  private static final Pattern LISTED = Pattern.compile("(?m)^(\\d+)");

  private static final String IMAGES =
      """
      umoci init --layout images && umoci new --image images:base
      umoci raw add-layer --image images:base "$("$0" image --parts --arch amd64 --package busybox-static | tail -n 1)"
      umoci config --image images:base --architecture amd64 --config.volume /data
      mkdir -p layer/own
      for name in good0 good1 good2 broken; do
        echo $name >layer/image && tar -cf layer.tar -C layer . && umoci raw add-layer --image images:base --tag $name layer.tar
      done
      """;

  private static final String COMPOSE =
      """
      services:
        web:
          image: ./images:good0
          init: true
          environment: {PASSWORD: "0", MODE: "0"}
          command: [busybox, sh, -c, 'read i </image; [ $$i != broken ] && echo $$i $$PASSWORD $$MODE >/run/page && exec busybox httpd -f -h /run']
          ports: ["%d:80"]
          deploy: {update_config: {failure_action: %s}}
      """;

  @TempDir private Path folder;

  private final Random random = new Random(SEED);
  private final int port = FreePorts.next();
  private final List<String> typed = new ArrayList<>();
  private final boolean withdraws = SEED % 2 == 0;
  private ReleaseModel model =
      new ReleaseModel(new Service("good0", Map.of("PASSWORD", "0", "MODE", "0")));
  private ReleaseModel backup;
  private int memory = 256;

  private record Answer(int code, String text) {}

  /** A command that changes one thing, and the service after it. */
  private record Change(String command, Service next) {}

  @Test
  void commandsDoWhatTheModelSays() throws Exception {
    assertThat(
            run(List.of("sh", "-ec", IMAGES, Path.of("../../vmft").toAbsolutePath().toString()))
                .code())
        .isZero();
    Files.writeString(
        folder.resolve("compose.yaml"), COMPOSE.formatted(port, withdraws ? "rollback" : "pause"));
    succeed("up shop --file compose.yaml --arch amd64 --memory 256 --volume /volume:64M --detach");
    copy();
    for (int step = 0; step < STEPS; step++) {
      switch (random.nextInt(14)) {
        case 0, 1, 2 -> rollBack();
        case 3 -> boot("restart shop --hard");
        case 4 -> copy();
        case 5 -> restore();
        case 6 -> killUpdate();
        case 7 -> updateFullVolume();
        case 8 -> {
          boot("stop shop");
          update("");
        }
        case 9 -> update(" --memory " + ++memory);
        default -> update("");
      }
      compare("file" + step);
    }
  }

  @AfterEach
  void remove() throws Exception {
    var _ = List.of(type("stop shop"), type("remove shop --discard"));
  }

  private Change anyChange(boolean mayBreak) {
    String up = "up shop --detach --service web ";
    if (random.nextBoolean()) {
      String image = mayBreak && random.nextInt(3) == 0 ? "broken" : "good" + random.nextInt(3);
      return new Change(up + "--container ./images:" + image, model.present().withImage(image));
    }
    String key = random.nextBoolean() ? "PASSWORD" : "MODE";
    String value = Integer.toString(random.nextInt(2));
    return new Change(up + "--env " + key + "=" + value, model.present().withVariable(key, value));
  }

  private void update(String more) throws Exception {
    Change change = anyChange(true);
    expect(type(change.command + more).code() == 0, !change.next.isBroken());
    if (!model.runs(change.next)) {
      arrive(change.next);
    }
  }

  private void arrive(Service next) {
    model.begin(next);
    model.end(withdraws);
  }

  private void rollBack() throws Exception {
    Optional<ReleaseModel.Good> target = model.rollback(Optional.of(kept()));
    expect(type("rollback shop").code() == 0, target.isPresent());
    target.ifPresent(it -> arrive(it.service()));
  }

  private void boot(String command) throws Exception {
    succeed(command);
    model.boot();
  }

  private void copy() throws Exception {
    Files.deleteIfExists(folder.resolve("backup.img"));
    succeed("disk copy shop backup.img");
    backup = model.copy();
  }

  private void restore() throws Exception {
    succeed("stop shop");
    assertThat(run(List.of("cp", "backup.img", "state/vmft/local/machine-shop/volume.img")).code())
        .isZero();
    model = backup.copy();
    boot("start shop");
  }

  /** The update either has not begun, or ends by itself. */
  private void killUpdate() throws Exception {
    if (model.present().isBroken()) {
      return;
    }
    Change change = anyChange(false);
    Process up = start(vmft(change.command));
    var _ = up.waitFor(random.nextInt(5_000), TimeUnit.MILLISECONDS);
    up.destroyForcibly().waitFor();
    if (kept().getLast() > model.number()) {
      arrive(change.next);
      Wait.until(() ->
          type("status shop").text().contains("update %d is complete".formatted(model.number())));
    }
  }

  /**
   * The update may be refused, or fail. Then a reset must find the last release that has worked.
   */
  private void updateFullVolume() throws Exception {
    if (model.present().isBroken()) {
      return;
    }
    Change change = anyChange(false);
    var _ = type("exec shop --machine -- sh -c", "cat /dev/zero >/volume/fill; sync");
    boolean works = type(change.command).code() == 0;
    if (kept().getLast() > model.number()) {
      model.begin(change.next);
      if (works) {
        model.end(withdraws);
      } else {
        var _ = type("restart shop --hard");
        model.boot();
      }
    }
    succeed("exec shop --machine -- sh -c", "rm /volume/fill; sync");
    succeed("status shop --wait");
  }

  private List<Long> kept() throws Exception {
    return LISTED
        .matcher(succeed("releases shop"))
        .results()
        .map(it -> Long.valueOf(it.group(1)))
        .sorted()
        .toList();
  }

  /** Compares what clients get and the service's files, and writes a further file. */
  private void compare(String file) throws Exception {
    Service service = model.present();
    if (service.isBroken()) {
      expect(page().isPresent(), false);
      return;
    }
    Map<String, String> variables = service.variables();
    expect(
        page(),
        Optional.of(
            "%s %s %s"
                .formatted(service.image(), variables.get("PASSWORD"), variables.get("MODE"))));
    String files =
        succeed(
            "exec shop --service web -- busybox sh -c",
            "echo $(busybox ls /data)/$(busybox ls /own); echo . | busybox tee /data/%s >/own/%1$s; busybox sync"
                .formatted(file));
    expect(
        files.strip(), String.join(" ", model.data()) + "/" + String.join(" ", model.ownFiles()));
    model.write(file);
  }

  private Optional<String> page() throws IOException {
    URLConnection connection =
        URI.create("http://127.0.0.1:" + port + "/page").toURL().openConnection();
    connection.setReadTimeout(model.present().isBroken() ? 1_000 : (int) Wait.LIMIT.toMillis());
    try (InputStream page = connection.getInputStream()) {
      return Optional.of(new String(page.readAllBytes(), UTF_8).strip());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private void expect(Object found, Object expected) {
    assertThat(found)
        .as(() -> "seed %d, after:\n%s".formatted(SEED, String.join("\n", typed)))
        .isEqualTo(expected);
  }

  private String succeed(String command, String... more) throws Exception {
    Answer answer = type(command, more);
    expect(answer.code(), 0);
    return answer.text();
  }

  private Answer type(String command, String... more) throws Exception {
    Answer answer = run(vmft(command, more));
    typed.add(answer.text().indent(2).stripTrailing());
    return answer;
  }

  private List<String> vmft(String command, String... more) {
    typed.add(command);
    List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
    arguments.addAll(List.of(more));
    return JavaCommand.of(List.of(), arguments);
  }

  private Answer run(List<String> line) throws Exception {
    int code = start(line).waitFor();
    return new Answer(code, Files.readString(folder.resolve("output")));
  }

  private Process start(List<String> line) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(line)
            .directory(folder.toFile())
            .redirectInput(Path.of("/dev/null").toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile());
    builder.environment().put("XDG_DATA_HOME", folder.resolve("state").toString());
    builder.environment().put("VMFT_CERTS", folder.resolve("none").toString());
    return builder.start();
  }
}
