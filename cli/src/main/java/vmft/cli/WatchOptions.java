package vmft.cli;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.host.Alarms;

/** How a host tells operators about the machines of all hosts. */
final class WatchOptions {
  @Option(
      names = "--http",
      paramLabel = "[HOST:]PORT",
      converter = LocalPort.class,
      description =
          "Show on a web page whether the machines of all hosts are protected. Prometheus reads"
              + " /metrics, other monitoring /health. HOST is an address of this host (default:"
              + " 127.0.0.1).")
  private HostAndPort http;

  @Option(
      names = "--on-event",
      paramLabel = "COMMAND",
      description =
          "Run this in a shell when something happens to a machine, and once for each at the start."
              + " $$VMFT_EVENT is protected, unprotected, moved, restarted, silent, off, stopped or"
              + " unknown, $$VMFT_MACHINE the machine, and $$VMFT_TEXT says what happened and why.")
  private String onEvent;

  /** A port without an address is for this host only. */
  static final class LocalPort implements ITypeConverter<HostAndPort> {
    @Override
    public HostAndPort convert(String text) {
      return new Main.Parser<>(HostAndPort::parse)
          .convert(text.contains(":") ? text : "127.0.0.1:" + text);
    }
  }

  Alarms alarms() {
    return new Alarms(http, onEvent);
  }
}
