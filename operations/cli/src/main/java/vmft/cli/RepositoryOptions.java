package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;
import vmft.core.Failure;
import vmft.core.TextFile;
import vmft.core.VmftException;
import vmft.host.archive.Repository;

/** Names a repository of restic. */
final class RepositoryOptions {
  static final String NAME = "--archive";
  static final String PASSWORD = "--archive-password";

  /** The variables with which restic reaches its kinds of storage. */
  private static final Pattern OF_STORAGE =
      Pattern.compile("(AWS|AZURE|B2|GOOGLE|OS|RCLONE|ST|RESTIC_REST)_\\w+|RESTIC_CACERT");

  @Option(
      names = NAME,
      paramLabel = "REPOSITORY",
      description =
          "The repository of restic with the machine's archives: a folder, or an address such as s3:HOST/BUCKET. With up, the hosts then"
              + " keep archives there, and 'none' ends that. Keys of the storage come from restic's variables.")
  private String address;

  @Option(
      names = PASSWORD,
      paramLabel = "FILE",
      description =
          "The file with its password (default: $RESTIC_PASSWORD_FILE, or else $RESTIC_PASSWORD).")
  private Path passwordFile;

  /** The password once it has been read, because its file may be a pipe. */
  private String password;

  /** Whether the operator wants no archives. */
  boolean isNone() {
    return "none".equals(address);
  }

  /** Returns the repository that the options name. It does not look at it. */
  Optional<Repository> named() {
    if (address == null || isNone()) {
      if (passwordFile != null) {
        throw VmftException.badInput("%s needs %s REPOSITORY", PASSWORD, NAME);
      }
      return Optional.empty();
    }
    Map<String, String> variables = new TreeMap<>(System.getenv());
    variables.keySet().removeIf(OF_STORAGE.asMatchPredicate().negate());
    String folder = address.replaceFirst("^local:", "");
    variables.put(
        Repository.ADDRESS,
        folder.matches("[a-z0-9]+:.*")
            ? folder
            : Path.of(folder).toAbsolutePath().normalize().toString());
    password = password == null ? readPassword() : password;
    variables.put(Repository.PASSWORD, password);
    return Optional.of(new Repository(variables));
  }

  private String readPassword() {
    return Optional.ofNullable(passwordFile)
        .or(() -> Optional.ofNullable(System.getenv("RESTIC_PASSWORD_FILE")).map(Path::of))
        .map(it -> TextFile.read(it).strip())
        .or(() -> Optional.ofNullable(System.getenv(Repository.PASSWORD)))
        .filter(it -> !it.isEmpty() && it.indexOf(0) < 0)
        .orElseThrow(() ->
            VmftException.badInput(
                "%s needs a password; put one into a file, name that with %s, and keep a copy away from the hosts",
                NAME, PASSWORD));
  }

  static VmftException failure(Repository repository, IOException e) {
    return new VmftException(
        Failure.FAILED,
        "cannot use the repository %s: %s".formatted(repository, e.getMessage()),
        e);
  }
}
