package vmft.cli;

import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;
import vmft.core.VmftException;
import vmft.net.LoopbackPorts;

/** The option that opens ports of the host's 127.0.0.1 to a guest. */
final class HostPortOption {
  @Option(
      names = LoopbackPorts.OPTION,
      paramLabel = "PORT[-LAST][/udp]",
      description =
          "Let the guest reach these ports of its host's 127.0.0.1, at 10.0.2.2. Repeatable; also"
              + " 'all' or 'none' (default: none; for up, as before).")
  private List<String> ports = List.of();

  /** Empty without the option. */
  Optional<LoopbackPorts> given() {
    try {
      return ports.isEmpty()
          ? Optional.empty()
          : Optional.of(LoopbackPorts.parse(String.join(",", ports)));
    } catch (IllegalArgumentException e) {
      throw VmftException.badInput("%s: %s", LoopbackPorts.OPTION, e.getMessage());
    }
  }
}
