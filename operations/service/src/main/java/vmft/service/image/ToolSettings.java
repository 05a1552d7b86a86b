package vmft.service.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Changes the environment of skopeo, buildah and podman, so that they find what Docker would. */
final class ToolSettings {
  private static final String RUNTIME_FOLDER = "XDG_RUNTIME_DIR";
  private static final String REGISTRIES = "CONTAINERS_REGISTRIES_CONF";
  private static final String ONLY_HUB = "unqualified-search-registries = [\"docker.io\"]";
  private static final Pattern LIST_WITH_HUB =
      Pattern.compile(
          "(?m)^\\h*unqualified-search-registries\\h*=\\h*\\[[^]]*[\"']docker\\.io[\"'][^]]*]");
  private static final Pattern ENFORCING =
      Pattern.compile("(?m)^\\h*short-name-mode\\h*=\\h*[\"']enforcing");

  private ToolSettings() {}

  /**
   * Returns the command line of a tool. Under {@code sudo vmft}, a builder runs as root again,
   * because its user namespace would shut it out of the operator's files.
   */
  static List<String> commandLine(
      Map<String, String> environment, Path tool, List<String> arguments) {
    List<String> line = new ArrayList<>();
    if (environment.containsKey("VMFT_AS_ROOT")) {
      line.addAll(List.of(environment.get("VMFT_AS_ROOT").split(" ")));
    }
    line.add(tool.toString());
    line.addAll(arguments);
    return line;
  }

  /**
   * Lets the tools find the user's logins. Without a runtime folder, as under sudo and systemd,
   * skopeo looks for them in a folder of root, and fails. Podman keeps them in a temporary folder
   * then.
   *
   * @param work a folder that this user has created
   */
  static void findLogins(Map<String, String> environment, Path work) throws IOException {
    String given = environment.getOrDefault(RUNTIME_FOLDER, "");
    Object user = Files.getAttribute(work, "unix:uid");
    if (user.equals(0) || (!given.isEmpty() && Files.isWritable(Path.of(given)))) {
      return;
    }
    Path temporary = Path.of(environment.getOrDefault("TMPDIR", "/tmp"));
    for (String name : List.of("/run/user/", "podman-run-", "storage-run-", "containers-user-")) {
      Path folder = temporary.resolve(name + user);
      if (Files.isReadable(folder.resolve("containers/auth.json"))
          && Files.getAttribute(folder, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(user)) {
        environment.put(RUNTIME_FOLDER, folder.toString());
        return;
      }
    }
    environment.put(RUNTIME_FOLDER, work.toString());
  }

  /**
   * Debian's buildah and podman search no registry for a name such as {@code nginx:alpine}. The
   * host's other settings stay, and so does a search list of its own that works without a terminal.
   * That of RHEL and Fedora asks the user to choose; the answer is Docker's registry.
   */
  static void resolveShortNames(Map<String, String> environment, Path work) throws IOException {
    Optional<Path> file =
        Stream.of(
                environment.get(REGISTRIES),
                environment.getOrDefault("HOME", "") + "/.config/containers/registries.conf",
                "/etc/containers/registries.conf")
            .filter(Objects::nonNull)
            .map(Path::of)
            .filter(Files::isRegularFile)
            .findFirst();
    String own = file.isPresent() ? Files.readString(file.get()) : "";
    String settings = own;
    // The second form is the old format, which cannot be mixed with the first.
    if (own.lines()
        .noneMatch(it -> it.matches("\\s*(unqualified-search-registries|\\[registries\\.).*"))) {
      settings = ONLY_HUB + "\n" + own;
    } else if (ENFORCING.matcher(own).find()) {
      settings = LIST_WITH_HUB.matcher(own).replaceFirst(ONLY_HUB);
    }
    if (!settings.equals(own)) {
      environment.put(
          REGISTRIES, Files.writeString(work.resolve("registries.conf"), settings).toString());
    }
  }
}
