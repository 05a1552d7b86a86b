package vmft.service.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import vmft.core.Program;
import vmft.core.Spelling;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.Lifecycle;
import vmft.service.Lifecycle.Dependency;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Networking;
import vmft.service.Progress;
import vmft.service.Sandbox;
import vmft.service.Service;

/** Reads Compose files. */
public final class ComposeFile {
  private final Value top;
  private final PortsSection ports = new PortsSection();
  private final NetworksSection networks;

  /** The sections of the services that run. */
  private final Map<String, Value> chosen = new LinkedHashMap<>();

  /**
   * What the options of {@code docker compose} would name.
   *
   * @param files later ones change earlier ones. Paths start at the folder of the first
   * @param envFiles are read instead of {@code .env}
   * @param namesVariables whether commands get {@code ${NAME}} instead of the value of a variable.
   *     Such an application is only for showing
   */
  public record Selection(
      List<Path> files, List<Path> envFiles, List<String> profiles, boolean namesVariables) {
    public Selection(List<Path> files, List<Path> envFiles, List<String> profiles) {
      this(files, envFiles, profiles, false);
    }
  }

  private ComposeFile(Value top) {
    this.top = top;
    this.networks = new NetworksSection(top);
  }

  /**
   * @param environment takes precedence over the files of variables
   * @param progress gets the remarks, and the refusals if there are several
   * @throws VmftException with the line and name of what is wrong or not supported
   */
  public static Application read(
      Selection selection, Map<String, String> environment, Progress progress) {
    Value top = Project.read(selection, environment, progress);
    Application application =
        top.read(it -> new ComposeFile(it).application(selection.profiles()), null);
    top.scope().refusals().requireNone(progress);
    describeFiles(application, progress);
    return application;
  }

  public static Application read(Path file, Map<String, String> environment, Progress progress) {
    return read(new Selection(List.of(file), List.of(), List.of()), environment, progress);
  }

  private Application application(List<String> profiles) {
    Value section =
        top.withOnly(
                "services",
                "volumes",
                "networks",
                "secrets",
                "configs",
                "models",
                "include",
                "name",
                "version")
            .get("services");
    choose(section, profiles);
    long count = chosen.values().stream().mapToLong(ComposeFile::replicas).sum();
    if (count == 0 || count > Application.MAX_SERVICES) {
      throw section.refuse(
          "expected 1 to %d services, found %d%s",
          Application.MAX_SERVICES,
          count,
          count == 0 && !section.entries().isEmpty() ? "; choose some with --profile" : "");
    }
    Map<String, Service> services = new TreeMap<>();
    chosen.forEach((name, keys) -> {
      for (int replica = 1; replica <= replicas(keys); replica++) {
        List<String> names = replica == 1 ? List.of(name) : List.of(name + "-" + replica, name);
        if (replica > 1 && chosen.containsKey(names.get(0))) {
          keys.report("its replica %s has the name of another service; rename one", names.get(0));
        }
        services.put(names.get(0), keys.read(it -> service(names, it), null));
      }
    });
    if (services.containsValue(null)) {
      return null; // it has been refused
    }
    Map<String, Service> ordered = new LinkedHashMap<>();
    services
        .values()
        .forEach(service -> addAfterDependencies(service, services, ordered, Set.of()));
    Application application = new Application(List.copyOf(ordered.values()), ports.all(), true);
    chosen.forEach((name, keys) ->
        obstacleToStartingFirst(application, application.service(name))
            .ifPresent(why ->
                keys.get("deploy")
                    .get("update_config")
                    .report("%s cannot start first, because %s; delete this key", name, why)));
    return application;
  }

  /** The second container of a service needs an address of its own, and gets only connections. */
  private static Optional<String> obstacleToStartingFirst(
      Application application, Service service) {
    Networking own = service.networking();
    if (!service.lifecycle().startsFirst()) {
      return Optional.empty();
    } else if (own.ofMachine()
        || own.ofService().isPresent()
        || application.services().stream()
            .anyMatch(it -> it.networking().ofService().equals(Optional.of(service.name())))) {
      return Optional.of("it shares its network");
    } else if (!own.addresses().isEmpty()) {
      return Optional.of("it has a fixed address");
    }
    return application.ports().stream()
        .filter(it -> it.service().equals(service.name()) && it.protocol().equals("udp"))
        .findFirst()
        .map(it -> "the clients of its UDP ports would stay with the old container");
  }

  private void choose(Value section, List<String> given) {
    List<String> active =
        given.isEmpty()
            ? List.of(
                top.variables().values().apply("COMPOSE_PROFILES").orElse("").split(" *, *", -1))
            : given;
    Set<String> known = new TreeSet<>();
    section
        .entries()
        .forEach((name, service) -> {
          List<String> profiles = service.get("profiles").each(Value::text);
          known.addAll(profiles);
          if (!profiles.isEmpty()
              && !active.contains("*")
              && profiles.stream().noneMatch(active::contains)) {
            service
                .get("profiles")
                .note("%s does not run without --profile %s", name, profiles.get(0));
          } else if (replicas(service) > 0) {
            chosen.put(name, service);
          }
        });
    given.stream()
        .filter(it -> !it.equals("*") && !known.contains(it))
        .forEach(it ->
            section.report("no service has the profile %s.%s", it, Spelling.didYouMean(it, known)));
  }

  private static long replicas(Value service) {
    Value count =
        service.get("scale").isMissing()
            ? service.get("deploy").get("replicas")
            : service.get("scale");
    return count.map(it -> it.number(0, Integer.MAX_VALUE)).orElse(1L);
  }

  private static void addAfterDependencies(
      Service service,
      Map<String, Service> all,
      Map<String, Service> ordered,
      Set<String> waiting) {
    Set<String> chain = new LinkedHashSet<>(waiting);
    chain.add(service.name());
    for (Dependency dependency : service.lifecycle().dependencies()) {
      if (chain.contains(dependency.service())) {
        throw VmftException.badInput(
            "%s: these services wait for each other: %s",
            dependency.origin(), Names.printable(String.join(", ", chain)));
      }
      if (!ordered.containsKey(dependency.service())) {
        addAfterDependencies(all.get(dependency.service()), all, ordered, chain);
      }
    }
    ordered.putIfAbsent(service.name(), service);
  }

  /**
   * @param names its own, and for a further replica that of the first
   */
  private Service service(List<String> names, Value section) {
    String name = names.get(0);
    section.checked(() -> NetworksSection.requireName(name));
    Keys.check(section);
    Map<String, Value> implied = new LinkedHashMap<>();
    Networking networking =
        section.read(it -> networks.read(names, it, implied), Networking.OF_MACHINE);
    if (networking.internal() && !section.get("ports").isMissing()) {
      section
          .get("ports")
          .note(
              "as in Docker, %s publishes no ports, because it has no way out of the machine",
              name);
    } else if (names.size() == 1) {
      ports.read(name, section, networking.ofMachine());
    } else if (!section.get("ports").isMissing()) {
      section
          .get("ports")
          .note("the published ports lead to the first replica of %s", names.get(1));
    }
    List<Service.Borrowed> borrowed = MountsSection.borrowed(section.get("volumes_from"), implied);
    if (ipcOf(section).startsWith("service:")) {
      implied.put(ipcOf(section).split(":", 2)[1], section.get("ipc"));
    }
    boolean lendsMemory =
        chosen.values().stream().anyMatch(it -> ipcOf(it).equals("service:" + name));
    Set<String> all = top.get("services").entries().keySet();
    return new Service(
        name,
        section.read(new ImageSection(top)::read, null),
        LaunchSection.read(section),
        new MountsSection(top, name).read(section),
        borrowed,
        section.read(
            it -> LifecycleSection.read(it, chosen.keySet(), all, implied), Lifecycle.USUAL),
        networking,
        section.read(it -> SandboxSection.read(it, lendsMemory), Sandbox.USUAL));
  }

  private static String ipcOf(Value service) {
    return service.get("ipc").text(it -> it).orElse("");
  }

  /** Says what becomes of each file and folder of this host. */
  private static void describeFiles(Application application, Progress progress) {
    List<Mount.Bind> binds = application.binds();
    Map<String, Set<String>> kinds = new LinkedHashMap<>();
    for (Mount.Bind bind : binds) {
      boolean isData = binds.stream().anyMatch(it -> !it.readOnly() && bind.isWithin(it));
      String kind;
      if (Files.notExists(bind.source())) {
        kind =
            isData || binds.stream().anyMatch(it -> !it.readOnly() && it.isWithin(bind))
                ? "Data, which starts empty unless the machine has it"
                : "WARNING: read-only and missing on this host, so empty";
      } else if (!isData) {
        kind = "Read-only, and copied at each 'up'";
      } else {
        kind =
            Files.isDirectory(bind.source())
                ? Program.named("Data, whose files follow the host until a service changes them")
                : "Copied at each 'up', until a service changes it";
      }
      kinds.computeIfAbsent(kind, it -> new TreeSet<>()).add(bind.written());
    }
    kinds.forEach(
        (kind, paths) -> progress.note(kind + ": " + Names.printable(String.join(", ", paths))));
  }
}
