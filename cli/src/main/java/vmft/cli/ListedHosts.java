package vmft.cli;

import java.io.IOException;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.records.Records;
import vmft.tls.TlsSettings;

/** Commands that talk to the hosts of this host's list. */
final class ListedHosts {
  private ListedHosts() {}

  /** What such a command does. */
  @FunctionalInterface
  interface Action<T> {
    T run(Registry registry) throws IOException, InterruptedException;
  }

  /**
   * @throws VmftException if there is no list, or the hosts do not answer
   */
  static <T> T with(TlsSettings tls, Action<T> action) throws InterruptedException {
    try (Registry registry = new Registry(ThisHost.hosts(tls), tls)) {
      return action.run(registry);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  /** Returns the name, if a machine may have it. */
  static String requireName(String name) {
    if (!Records.MACHINE_NAME.matcher(name).matches()) {
      throw VmftException.badInput(
          "expected a machine's name of up to 100 letters, digits and _.- but found '%s'",
          name.replaceAll("\\p{Cntrl}", "?"));
    }
    return name;
  }
}
