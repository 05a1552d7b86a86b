package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;
import vmft.core.Subprocess;
import vmft.core.UserFolders;
import vmft.json.Json;

/**
 * The logins that Docker keeps in the helper program of its setting {@code credsStore}. skopeo,
 * buildah and podman ignore that setting, so they get a copy of Docker's file with those logins.
 */
final class DockerLogins {
  /** The name under which Docker stores its login for Docker Hub. */
  static final String HUB = "https://index.docker.io/v1/";

  private static final String FOLDER = "DOCKER_CONFIG";
  private static final String FILE = "config.json";

  /** Timeout for the helper, which may ask for the password of a keyring. */
  private static final Duration HELPER_TIMEOUT = Duration.ofMinutes(1);

  private static final int MAX_ANSWER_BYTES = 1 << 16;

  private DockerLogins() {}

  /**
   * Changes the environment of a tool. A helper that fails stops nothing, because most images are
   * public.
   *
   * @param registry empty for all in which the user has logged in
   * @param work gets a private folder; the caller deletes it
   * @return the helper, if it had no login for a registry
   */
  static Optional<String> passOn(
      Map<String, String> environment, Optional<String> registry, Path work)
      throws IOException, InterruptedException {
    JsonNode settings = settings(environment);
    String store = settings.path("credsStore").asString("");
    if (!store.matches("[\\w.-]{1,64}")) {
      return Optional.empty();
    }
    ObjectNode logins =
        settings.get("auths") instanceof ObjectNode own ? own : Json.MAPPER.createObjectNode();
    List<String> servers = new ArrayList<>();
    registry.ifPresentOrElse(servers::add, () -> servers.addAll(logins.propertyNames()));
    servers.removeIf(it -> settings.path("credHelpers").has(it)); // the tools ask those themselves
    String helper = "docker-credential-" + store;
    boolean hasAll = true;
    for (String server : servers) {
      JsonNode answer = ask(helper, server, environment);
      String user = answer.path("Username").asString("");
      String secret = answer.path("Secret").asString("");
      if (secret.isEmpty()) {
        hasAll = false;
      } else if (user.equals("<token>")) {
        logins.putObject(server).put("auth", encoded(user + ":")).put("identitytoken", secret);
      } else {
        logins.putObject(server).put("auth", encoded(user + ":" + secret));
      }
    }
    Path folder = Files.createTempDirectory(work, "logins"); // only its owner can open it
    Files.writeString(
        folder.resolve(FILE), Json.line(((ObjectNode) settings).set("auths", logins)));
    environment.put(FOLDER, folder.toString());
    return hasAll ? Optional.empty() : Optional.of(helper);
  }

  private static JsonNode settings(Map<String, String> environment) {
    String folder = environment.getOrDefault(FOLDER, "");
    Path file =
        folder.isEmpty()
            ? Path.of(UserFolders.home(environment) + "/.docker", FILE)
            : Path.of(folder, FILE);
    try {
      return Json.parse(Files.readAllBytes(file), JsonNode.class);
    } catch (IOException e) {
      return MissingNode.getInstance(); // the tool names a file that is damaged
    }
  }

  /** The helper's messages are dropped, because they may have secrets. */
  private static JsonNode ask(String helper, String server, Map<String, String> environment)
      throws IOException, InterruptedException {
    ProcessBuilder program =
        new ProcessBuilder("/usr/bin/env", helper, "get"); // with the tool's PATH
    program.environment().putAll(environment);
    Subprocess.Outcome answer =
        new Subprocess(program.redirectError(Redirect.DISCARD))
            .within(HELPER_TIMEOUT)
            .keeping(MAX_ANSWER_BYTES)
            .reading(server.getBytes(UTF_8))
            .run();
    try {
      return answer.succeeded()
          ? Json.parse(answer.output(), JsonNode.class)
          : MissingNode.getInstance();
    } catch (IOException _) {
      return MissingNode.getInstance();
    }
  }

  private static String encoded(String login) {
    return Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
  }
}
