package vmft.service.guest;

import static vmft.service.guest.Shell.call;
import static vmft.service.guest.Shell.function;
import static vmft.service.guest.Shell.variable;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.service.Application;
import vmft.service.Launch;
import vmft.service.Lifecycle;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Networking;
import vmft.service.Processor;
import vmft.service.Sandbox;
import vmft.service.Service;
import vmft.service.Sysctls;
import vmft.service.image.Image;
import vmft.service.image.Layer;

/** Writes one release of a guest's services, which {@code guest-images/runtime/container} reads. */
final class Settings {
  private static final String USUAL_PATH =
      "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

  /** busybox's programs. */
  private static final String TOOLS = "/run/tools";

  private final String machine;
  private final Processor processor;
  private final Application application;
  private final Map<String, Image> images;
  private final Parts parts;
  private final Routes routes;
  private final MountCalls mounts;

  /**
   * @param machine its host name
   * @param images of each service
   * @param parts gets the layers and the copies
   * @param numbers see {@link Routes#keeping}
   */
  Settings(
      String machine,
      Processor processor,
      Application application,
      Map<String, Image> images,
      Parts parts,
      Map<String, Integer> numbers) {
    this.machine = machine;
    this.processor = processor;
    this.application = application;
    this.images = images;
    this.parts = parts;
    this.routes = Routes.keeping(application, numbers);
    this.mounts = new MountCalls(application, images, parts);
  }

  /**
   * Returns the text of each file, by its path below the folder.
   *
   * @throws VmftException if a service could not start
   */
  Map<String, String> files() {
    TreeMap<String, String> files = new TreeMap<>();
    Set<String> modules = new TreeSet<>();
    Map<String, String> digests = new HashMap<>();
    for (Service service : application.services()) {
      Image image = images.get(service.name());
      String folder = service.name() + "/";
      files.put(folder + "process", members(process(service, image.config())));
      files.put(folder + "plan", new Plan(application, images, processor).words(service));
      files.put(folder + "hostname", hostname(service) + "\n");
      files.put(
          folder + "resolv.conf",
          routes.owner(service).networking().resolver().stream()
              .map(it -> it + "\n")
              .collect(Collectors.joining()));
      for (Mount mount : service.mounts()) {
        if (mount instanceof Mount.Text text) {
          files.put(folder + MountCalls.fileOf(text), text.content());
        } else if (mount instanceof Mount.Device device && device.path().matches(".*/(tun|fuse)")) {
          modules.add(device.path().replaceFirst(".*/", ""));
        }
      }
      String settings = variables(service, image) + functions(service);
      String digest = digest(service, settings + files.subMap(folder, folder + "\uffff"), digests);
      files.merge(folder + "plan", Plan.word("digest", digest), String::concat);
      files.put(
          folder + "settings",
          settings + variable("digest", digest) + function("add_mounts", mounts.of(service)));
      files.put(folder + "hosts", routes.hosts(service, hostname(service)));
      if (routes.cabled().contains(service)) {
        files.put(folder + "dnsmasq.conf", new NameServer(routes, service).settings());
      }
    }
    String withdrawing =
        application.services().stream()
            .filter(it -> it.lifecycle().withdraws())
            .map(Service::name)
            .collect(Collectors.joining(" "));
    files.put(
        ".machine",
        variable("services", String.join(" ", application.names()))
            + variable("modules", String.join(" ", modules))
            + variable(
                "numbers",
                routes.numbers().entrySet().stream()
                    .map(Object::toString)
                    .collect(Collectors.joining(" ")))
            + (withdrawing.isEmpty() ? "" : variable("withdraws", withdrawing))
            + function("import_all", mounts.imports())
            + variable("parts", String.join(" ", parts.keys())));
    files.put(
        ".sysctls",
        application.sysctls().entrySet().stream()
            .map(it -> it.getKey() + "=" + it.getValue() + "\n")
            .collect(Collectors.joining()));
    if (application.needsRoutes()) {
      files.put(".routes", routes.rules());
      files.put(".routes6", routes.ipv6Rules());
    }
    return files;
  }

  /**
   * Changes with all that needs a new container. The names of the other services do not.
   *
   * @param earlier of the services that it depends on; it is added
   */
  private String digest(Service service, String files, Map<String, String> earlier) {
    List<String> followed =
        service.lifecycle().dependencies().stream()
            .filter(Lifecycle.Dependency::follows)
            .map(it -> earlier.get(it.service()))
            .toList();
    earlier.put(
        service.name(), Names.digest(files + mounts.identityOf(service).toList() + followed));
    return earlier.get(service.name());
  }

  private static String members(Map<String, ?> object) {
    String json = Json.line(new TreeMap<>(object));
    return json.substring(1, json.length() - 1);
  }

  private String hostname(Service service) {
    return service.launch().hostname().orElse(hasOwnName(service) ? service.name() : machine);
  }

  private boolean hasOwnName(Service service) {
    return application.routed() && !routes.addresses(service).isEmpty();
  }

  /** Members of the {@code process} of the OCI runtime specification. */
  private Map<String, Object> process(Service service, Image.Config config) {
    Launch launch = service.launch();
    Sandbox sandbox = service.sandbox();
    List<String> arguments = new ArrayList<>(launch.entrypoint().orElse(config.entrypoint()));
    arguments.addAll(
        launch.command().orElse(launch.entrypoint().isPresent() ? List.of() : config.command()));
    if (arguments.isEmpty()) {
      throw VmftException.badInput(
          "%s: the image has no command; give the service one", service.source().origin());
    }
    if (launch.init()) {
      arguments.addAll(0, List.of("/dev/init", "--"));
    }
    List<String> capabilities = sandbox.capabilities();
    return Map.of(
        "args", arguments,
        "env",
            environment(service).entrySet().stream()
                .map(it -> it.getKey() + "=" + it.getValue())
                .toList(),
        "cwd", folder(launch, config),
        "capabilities",
            new TreeMap<>(
                Map.of(
                    "bounding",
                    capabilities,
                    "effective",
                    capabilities,
                    "permitted",
                    capabilities)),
        "rlimits",
            sandbox.ulimits().entrySet().stream()
                .map(it -> rlimit(it.getKey(), it.getValue()))
                .toList(),
        "noNewPrivileges", sandbox.noNewPrivileges(),
        "oomScoreAdj", sandbox.oomScore());
  }

  private static Map<String, Object> rlimit(String type, Sandbox.Ulimit limit) {
    return new TreeMap<>(
        Map.of(
            "type",
            type,
            "soft",
            new BigInteger(Long.toUnsignedString(limit.soft())),
            "hard",
            new BigInteger(Long.toUnsignedString(limit.hard()))));
  }

  private Map<String, String> environment(Service service) {
    Map<String, String> environment = new TreeMap<>(Map.of("PATH", USUAL_PATH));
    // Some servers listen on that name, and the machine's name stands for a loopback address.
    if (hasOwnName(service) || service.launch().hostname().isPresent()) {
      environment.put("HOSTNAME", hostname(service));
    }
    // Without a limit, .NET reserves 256 GiB of addresses on amd64, which is all that a process
    // of riscv64 has.
    if (images.get(service.name()).processor() != processor) {
      environment.put("DOTNET_GCHeapHardLimitPercent", Integer.toHexString(75));
    }
    images.get(service.name()).config().environment().stream()
        .map(it -> it.split("=", 2))
        .filter(it -> it.length == 2)
        .forEach(it -> environment.put(it[0], it[1]));
    environment.putAll(service.launch().environment());
    return environment;
  }

  /** Returns crun's options that set an environment. */
  private static String options(Map<String, String> environment) {
    return call(
        "",
        environment.entrySet().stream()
            .map(it -> "--env=" + it.getKey() + "=" + it.getValue())
            .toArray());
  }

  static String folder(Launch launch, Image.Config config) {
    return launch.folder().or(config::folder).orElse("/");
  }

  private String variables(Service service, Image image) {
    Launch launch = service.launch();
    Sandbox sandbox = service.sandbox();
    boolean isImage = !(service.source() instanceof Service.Packages);
    return variable("layers", layers(image, isImage))
        + variable(
            "image",
            isImage
                ? Names.digest(image.layers().stream().map(Layer::key).toList().toString())
                : "packages")
        + variable("user", launch.user().or(image.config()::user).orElse("0"))
        + variable("folder", folder(launch, image.config()))
        + variable("version", isImage && application.routed() ? version(service) : "")
        + variable("more_groups", String.join(" ", sandbox.groups()))
        + variable("environment", options(environment(service)))
        + variable("zone", environment(service).getOrDefault("TZ", ""))
        + variable("hostname", hostname(service))
        + variable("domain", service.networking().domain().orElse(""))
        + variable("read_only", launch.readOnly())
        + variable("privileged", sandbox.privileged())
        + variable("shares_processes", sandbox.sharesProcesses())
        + variable("shares_memory", sandbox.sharesMemory())
        + variable("shm_size", sandbox.shmBytes() == 0 ? "50%" : sandbox.shmBytes())
        + variable("open_input", sandbox.openInput())
        + variable("sysctls", members(sysctls(sandbox)))
        + variable("addresses", String.join(" ", routes.addresses(service)))
        + variable("address6", routes.ipv6Address(service))
        + variable("network", "/run/services/%s/network".formatted(routes.owner(service).name()))
        + variable("cable", routes.cable(service))
        + variable("number", routes.number(service))
        + variable("owns_network", routes.ownsNetwork(service))
        + variable("starts_first", service.lifecycle().startsFirst())
        + variable(
            "targets",
            routes
                .ports(service)
                .filter(it -> it.protocol().equals("tcp"))
                .map(it -> Integer.toString(it.target()))
                .collect(Collectors.joining(" ")))
        + variable("router", Networking.ROUTER)
        + variable("stop_seconds", Plan.stopSeconds(service));
  }

  /** A new IPC namespace starts with Linux's defaults, not with the machine's values. */
  private Map<String, String> sysctls(Sandbox sandbox) {
    Map<String, String> sysctls = new TreeMap<>(application.sysctls());
    sysctls.keySet().removeIf(it -> sandbox.sharesMemory() || !Sysctls.isOfIpc(it));
    sysctls.putAll(sandbox.sysctls());
    return sysctls;
  }

  /**
   * Changes with the settings for which Compose makes a new container. It must not depend on the
   * host, or on the other services.
   */
  private String version(Service service) {
    Launch launch = service.launch();
    Map<String, Object> settings = new TreeMap<>();
    launch.entrypoint().ifPresent(it -> settings.put("entrypoint", it));
    launch.command().ifPresent(it -> settings.put("command", it));
    launch.user().ifPresent(it -> settings.put("user", it));
    launch.folder().ifPresent(it -> settings.put("folder", it));
    launch.hostname().ifPresent(it -> settings.put("hostname", it));
    settings.put("environment", new TreeMap<>(launch.environment()));
    settings.put(
        "mounts",
        service.mounts().stream()
            .map(it ->
                it.target()
                    + "="
                    + (it instanceof Mount.Bind bind
                        ? bind.place()
                        : it instanceof Mount.Volume volume
                            ? volume.name()
                            : it instanceof Mount.Text text ? text.content() : ""))
            .toList());
    settings.put(
        "ports",
        application.ports().stream()
            .filter(it -> it.service().equals(service.name()))
            .map(it -> it.publication() + it.target())
            .toList());
    return Names.digest(Json.line(settings));
  }

  /**
   * The highest first. overlayfs refuses a layer twice; the higher one hides all of the lower one.
   */
  private String layers(Image image, boolean isImage) {
    List<String> folders = new ArrayList<>();
    image.layers().forEach(layer -> folders.add(0, Parts.folderOf(parts.add(layer))));
    if (!isImage || folders.isEmpty()) {
      folders.add(TOOLS);
    }
    return folders.stream().distinct().collect(Collectors.joining(":"));
  }

  private String functions(Service service) {
    Lifecycle lifecycle = service.lifecycle();
    return function("publish", routes.forwards(service))
        + function(
            "set_limits",
            service.sandbox().cgroup().entrySet().stream()
                .map(it -> call("limit", it.getKey(), it.getValue())))
        + function(
            "after_start",
            lifecycle.afterStart().stream().map(it -> hook("post_start", it, service)))
        + function(
            "before_stop", lifecycle.beforeStop().stream().map(it -> hook("pre_stop", it, service)))
        + (lifecycle.beforeArchive().isEmpty() // so that a container of vmft 1.3 runs on
            ? ""
            : function(
                "before_archive",
                lifecycle.beforeArchive().stream().map(it -> hook("x-pre_archive", it, service))));
  }

  private String hook(String key, Lifecycle.Hook hook, Service service) {
    Map<String, String> environment = environment(service);
    environment.putAll(hook.environment());
    return call("hook", key, hook.user().orElse(""), hook.folder().orElse(""), options(environment))
        + call("", hook.command().toArray());
  }
}
