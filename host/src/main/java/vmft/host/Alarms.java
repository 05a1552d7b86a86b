package vmft.host;

import java.io.IOException;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.event.EventSink;
import vmft.tls.TlsSettings;
import vmft.watch.MachineWatch;
import vmft.watch.Notifier;
import vmft.watch.netty.WebServer;

/**
 * How a host tells operators about the machines of all hosts.
 *
 * @param http address of the web pages; null for none
 * @param onEvent shell command to run for each event; null for none
 */
public record Alarms(HostAndPort http, String onEvent) {
  public boolean any() {
    return http != null || onEvent != null;
  }

  /**
   * Starts to watch, unless there is nothing to tell.
   *
   * @param arbiter of the list of hosts; empty without one
   * @throws IOException with one line if the address cannot be used
   */
  public AutoCloseable start(TlsSettings tls, Optional<Registry> arbiter, EventSink sink)
      throws IOException {
    if (!any()) {
      return () -> {};
    }
    MachineWatch watch = new MachineWatch(tls, arbiter, sink::note);
    AutoCloseable server = http == null ? () -> {} : serve(watch, tls, sink);
    Optional<Notifier> notifier =
        Optional.ofNullable(onEvent).map(it -> new Notifier(it, Notifier.PATIENCE, sink::note));
    watch.start(event -> notifier.ifPresent(it -> it.accept(event)));
    return () -> {
      watch.close();
      notifier.ifPresent(Notifier::close);
      server.close();
    };
  }

  private WebServer serve(MachineWatch watch, TlsSettings tls, EventSink sink) throws IOException {
    WebServer server = WebServer.listen(http.toListenAddress(), tls, watch::page);
    sink.note("Watch the machines at " + address(server.port(), tls));
    return server;
  }

  private String address(int port, TlsSettings tls) {
    return (tls.protects(http.toListenAddress()) ? "https://" : "http://")
        + new HostAndPort(http.host(), port).forOtherHosts();
  }
}
