package vmft.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import vmft.core.UserFolders;
import vmft.find.Machines;
import vmft.tls.TlsSettings;

/** Certificates for connections to other hosts; the same in every command that opens one. */
public final class TlsOptions {
  private static final String OF_USER = ".config/vmft/certs";
  static final Path OF_HOST = Path.of("/etc/vmft/certs");

  @Option(
      names = "--certs",
      paramLabel = "DIR",
      description =
          "Use TLS with the certificate in this folder, even within this host. By default,"
              + " connections to other hosts use the one in $$VMFT_CERTS, ~/.config/vmft/certs or"
              + " /etc/vmft/certs. See ${vmft} certs.")
  private Path folder;

  @Option(
      names = "--insecure",
      description =
          "Connect to other hosts without TLS. Everyone on the network, and every user of this computer, is trusted.")
  private boolean insecure;

  private TlsSettings settings;

  /** Returns the settings that apply without any option. */
  public static TlsSettings usual() {
    return new TlsOptions().settings();
  }

  static TlsSettings usual(Map<String, String> environment) {
    List<Path> places = places(environment);
    return places.stream()
        .filter(Files::isDirectory)
        .findFirst()
        .map(TlsSettings::betweenHosts)
        .orElseGet(() -> TlsSettings.notFoundIn(places));
  }

  public TlsSettings settings() {
    if (settings == null) {
      settings = choose();
    }
    return settings;
  }

  /**
   * Takes the list of hosts from a folder, for a process of a local host, whose list is not beside
   * the certificate.
   */
  void useHostsIn(Path list) {
    settings = settings().withHostsIn(list);
  }

  /** The machines that a command with these options can name. */
  Machines machines(Consumer<String> notes) {
    return ListedHosts.machines(settings(), notes);
  }

  private TlsSettings choose() {
    if (insecure) {
      return TlsSettings.INSECURE;
    }
    if (folder != null) {
      return TlsSettings.everywhere(folder);
    }
    return usual(System.getenv());
  }

  /** The folders to search, in order. Services use that of the host. */
  static List<Path> places(Map<String, String> environment) {
    String variable = environment.get("VMFT_CERTS");
    if (variable != null) {
      return List.of(Path.of(variable));
    }
    // The account's home folder counts too, because some tools keep the HOME of another user.
    Path ofAccount = Path.of(System.getProperty("user.home"), OF_USER);
    return Stream.of(Path.of(UserFolders.home(environment), OF_USER), ofAccount, OF_HOST)
        .distinct()
        .toList();
  }
}
