package vmft.service.guest;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import vmft.service.Service;

/** What dnsmasq answers in the network of a service; see {@code guest-images/runtime/names}. */
record NameServer(Routes routes, Service service) {
  /** dnsmasq would not start with another name. {@code /etc/hosts} has those, too. */
  private static final String NAME = "(?=.{1,253}$)(?![\\d.]+$)[\\w-]{1,63}(\\.[\\w-]{1,63})*";

  private static final String SERVER = "nameserver ";

  String settings() {
    Set<String> lines = new LinkedHashSet<>(List.of("local-ttl=600"));
    routes
        .neighbours(service)
        .forEach((other, names) ->
            names.stream()
                .filter(it -> it.matches(NAME))
                .forEach(it -> lines.addAll(entry(it, routes.addresses(other).get(0)))));
    List<String> servers =
        service.networking().resolver().stream()
            .filter(it -> it.startsWith(SERVER) && !it.equals(SERVER + "127.0.0.11"))
            .map(it -> "server=" + it.substring(SERVER.length()))
            .toList();
    if (!servers.isEmpty() || service.networking().internal()) {
      lines.add("no-resolv"); // otherwise it follows the machine's resolv.conf
    }
    lines.addAll(servers);
    return String.join("\n", lines) + "\n";
  }

  /**
   * No question about the name is forwarded, because a server outside would deny that it exists.
   * Names below it are: a service {@code app} must not hide {@code example.app}.
   */
  private static List<String> entry(String name, String address) {
    return List.of(
        "host-record=%s,%s".formatted(name, address),
        "local=/%s/".formatted(name),
        "server=/*.%s/#".formatted(name));
  }
}
