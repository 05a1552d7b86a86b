package vmft.service.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.Launch;
import vmft.service.Lifecycle.Dependency;
import vmft.service.Mount;
import vmft.service.Progress;
import vmft.service.Service;

/** Reads a Compose file. */
public final class ComposeFile {
  private static final String DEFAULT_NETWORK = "default";

  private final Value top;
  private final Path folder;
  private final Progress progress;
  private final PortsSection ports = new PortsSection();

  private ComposeFile(Value top, Path folder, Progress progress) {
    this.top = top;
    this.folder = folder;
    this.progress = progress;
  }

  /**
   * @param environment takes precedence over the file {@code .env} beside the file
   * @throws VmftException with the line and name of what is wrong or not supported
   */
  public static Application read(Path file, Map<String, String> environment, Progress progress) {
    Path folder = Objects.requireNonNullElse(file.toAbsolutePath().normalize().getParent(), file);
    Map<String, String> values = new HashMap<>();
    if (Files.isRegularFile(file.resolveSibling(".env"))) {
      values.putAll(EnvFile.read(file.resolveSibling(".env"), environment, progress));
    }
    values.putAll(environment);
    Value top = Yaml.read(file, Variables.of(values, progress));
    values.putIfAbsent(
        "COMPOSE_PROJECT_NAME",
        top.get("name")
            .map(Value::text)
            .orElse(
                String.valueOf(folder.getFileName())
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^a-z0-9_-]", "")));
    return new ComposeFile(top, folder, progress).application();
  }

  private Application application() {
    Value section =
        top.withOnly("services", "volumes", "networks", "secrets", "name", "version")
            .get("services");
    Map<String, Value> sections = section.entries();
    if (sections.isEmpty() || sections.size() > Application.MAX_SERVICES) {
      throw section.refuse(
          "expected 1 to %d services, found %d", Application.MAX_SERVICES, sections.size());
    }
    Keys.check(sections.values());
    Map<String, Service> services = new TreeMap<>();
    sections.forEach(
        (name, service) -> services.put(name, service(name, service, sections.keySet())));
    Map<String, Service> ordered = new LinkedHashMap<>();
    services
        .values()
        .forEach(service -> addAfterDependencies(service, services, ordered, Set.of()));
    return new Application(List.copyOf(ordered.values()), ports.all(), true);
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
            dependency.origin(), String.join(", ", chain));
      }
      if (!ordered.containsKey(dependency.service())) {
        addAfterDependencies(all.get(dependency.service()), all, ordered, chain);
      }
    }
    ordered.putIfAbsent(service.name(), service);
  }

  private Service service(String name, Value section, Set<String> all) {
    section.checked(() -> requireName(name));
    section.get("platform").requireMissingOr("linux/riscv64", "delete this line");
    section
        .get("pull_policy")
        .requireMissingOr("always", "delete this line, and name a digest to keep an image");
    Value image = section.get("image");
    if (image.isMissing()) {
      throw section.refuse("expected an 'image'");
    }
    ports.read(name, section.get("ports"));
    return new Service(
        name,
        new Service.Container(image.text(), folder, image.origin()),
        launch(section),
        new MountsSection(top, folder, name, progress).read(section),
        LifecycleSection.read(section, all),
        networks(name, section));
  }

  /** Names end up in the guest's paths and in its file of hosts. */
  private static String requireName(String name) {
    if (!name.matches("\\w[\\w.-]{0,62}")) {
      throw new IllegalArgumentException(
          "expected a name of up to 63 letters, digits and _.- but found '" + name + "'");
    }
    return name;
  }

  private Launch launch(Value section) {
    return new Launch(
        section.get("entrypoint").map(ComposeFile::words),
        section.get("command").map(ComposeFile::words),
        environment(section),
        section.get("user").text(Launch::requireUser),
        section.get("working_dir").text(Mount::requirePath),
        section.get("hostname").text(ComposeFile::requireName),
        section.get("init").flag(false),
        section.get("read_only").flag(false));
  }

  private static List<String> words(Value command) {
    return command.isText() ? command.checked(() -> Words.of(command.text())) : command.texts();
  }

  private Map<String, String> environment(Value section) {
    Map<String, String> found = new TreeMap<>();
    Variables outside = section.variables();
    section
        .get("env_file")
        .oneOrList()
        .forEach(file -> found.putAll(envFile(file, outside.or(found))));
    Value environment = section.get("environment");
    BiConsumer<String, Optional<String>> set =
        (name, value) -> {
          if (name.isEmpty() || name.contains("=")) {
            throw environment.refuse("expected NAME=value or NAME: value");
          }
          found.compute(
              name, (key, earlier) -> value.or(() -> outside.values().apply(name)).orElse(null));
        };
    if (environment.isList()) {
      for (String line : environment.texts()) {
        String[] pair = line.split("=", 2);
        set.accept(pair[0], Stream.of(pair).skip(1).findFirst());
      }
    } else {
      environment.entries().forEach((name, value) -> set.accept(name, value.map(Value::text)));
    }
    return found;
  }

  private Map<String, String> envFile(Value entry, Variables variables) {
    Value options =
        entry.isText() ? entry.with(null) : entry.withOnly("path", "required", "format");
    Path file =
        entry.checked(
            () -> folder.resolve((entry.isText() ? entry : entry.get("path")).text()).normalize());
    options.get("format").requireMissingOr("raw", "delete this line for the usual format");
    if (Files.notExists(file)) {
      if (options.get("required").flag(true)) {
        throw entry.refuse("there is no file %s", file);
      }
      return Map.of();
    }
    return options.get("format").isMissing()
        ? EnvFile.read(file, variables)
        : EnvFile.readRaw(file, variables);
  }

  private Map<String, List<String>> networks(String service, Value section) {
    Map<String, Value> used = section.get("networks").namesOrEntries();
    Map<String, List<String>> networks = new TreeMap<>();
    (used.isEmpty() ? Map.of(DEFAULT_NETWORK, section.with(null)) : used)
        .forEach(
            (network, use) -> {
              List<String> names = new ArrayList<>(List.of(service));
              Stream.concat(
                      Stream.of(section.get("container_name"), section.get("hostname")),
                      use.withOnly("aliases").get("aliases").list().stream())
                  .forEach(name -> name.text(ComposeFile::requireName).ifPresent(names::add));
              networks.put(declared(use, network), names.stream().distinct().toList());
            });
    return networks;
  }

  /** Returns the name that the network has in Docker, where two may be one. */
  private String declared(Value use, String name) {
    if (!name.equals(DEFAULT_NETWORK) && !top.get("networks").entries().containsKey(name)) {
      throw use.refuse("the top section 'networks' lacks %s", name);
    }
    Value network =
        top.get("networks").get(name).withOnly("name", "driver", "external", "internal", "labels");
    network.get("driver").requireMissingOr("bridge", "the network is inside the machine");
    for (String key : List.of("external", "internal")) {
      if (network.get(key).flag(false)) {
        throw network.get(key).refuse("vmft supports only false");
      }
    }
    return network.get("name").map(it -> "=" + it.text()).orElse(name);
  }
}
