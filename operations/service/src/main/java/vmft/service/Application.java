package vmft.service;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The services of one machine.
 *
 * @param services each after those that it depends on
 * @param ports only of a Compose file
 * @param routed whether they come from a Compose file, so that each can have an address of its own
 * @param sysctls for the machine, and for each container that has no value of its own
 */
public record Application(
    List<Service> services, List<Port> ports, boolean routed, Map<String, String> sysctls) {
  public static final int MAX_SERVICES = 16;

  /** The name of the service of a folder or of a single container. */
  public static final String ONLY = "main";

  /**
   * A port of the hosts and of the machine that leads to a service.
   *
   * @param host the address that the hosts listen on; empty for their usual ones
   * @param protocol tcp or udp
   */
  public record Port(
      Optional<String> host, int published, String service, int target, String protocol) {
    /** Returns the port as {@code --publish} takes it. */
    public String publication() {
      return host.map(it -> it + ":").orElse("") + published + ":" + published + "/" + protocol;
    }
  }

  public Application {
    services = List.copyOf(services);
    ports = List.copyOf(ports);
    sysctls = Collections.unmodifiableMap(new TreeMap<>(sysctls));
  }

  public Application(List<Service> services, List<Port> ports, boolean routed) {
    this(services, ports, routed, Sysctls.USUAL);
  }

  public Application withSysctls(Map<String, String> further) {
    Map<String, String> all = new TreeMap<>(sysctls);
    all.putAll(further);
    return new Application(services, ports, routed, all);
  }

  public Application withServices(List<Service> others) {
    return new Application(others, ports, routed, sysctls);
  }

  public List<String> names() {
    return services.stream().map(Service::name).toList();
  }

  public Service service(String name) {
    return services.stream().filter(it -> it.name().equals(name)).findFirst().orElseThrow();
  }

  /** The files and folders of this host that its services mount. */
  public List<Mount.Bind> binds() {
    return services.stream()
        .flatMap(it -> it.mounts().stream())
        .filter(Mount.Bind.class::isInstance)
        .map(Mount.Bind.class::cast)
        .toList();
  }

  /** Whether the machine translates addresses, as a service with two containers needs, too. */
  public boolean needsRoutes() {
    return routed || services.get(0).lifecycle().startsFirst();
  }

  /** One service that has all ports of the machine. */
  public static Application of(
      Service.Source source,
      Launch launch,
      List<Mount> mounts,
      HealthCheck health,
      boolean startsFirst) {
    return new Application(
        List.of(
            new Service(
                ONLY,
                source,
                launch,
                mounts,
                List.of(),
                Lifecycle.checkedBy(health, startsFirst),
                startsFirst ? Networking.ALONE : Networking.OF_MACHINE,
                Sandbox.USUAL)),
        List.of(),
        false);
  }
}
