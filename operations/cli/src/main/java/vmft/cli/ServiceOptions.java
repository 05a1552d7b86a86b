package vmft.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;
import vmft.core.Failure;
import vmft.core.FileProblem;
import vmft.core.Program;
import vmft.core.TypedText;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.host.records.VolumeSetting;
import vmft.machine.Architecture;
import vmft.service.Amendment;
import vmft.service.Application;
import vmft.service.ArchitectureChoice;
import vmft.service.Launch;
import vmft.service.Lifecycle;
import vmft.service.Mount;
import vmft.service.Progress;
import vmft.service.Service;
import vmft.service.Sysctls;
import vmft.service.compose.ComposeFile;
import vmft.service.compose.EnvFile;
import vmft.service.guest.BuildCache;
import vmft.service.guest.CopiedPrograms;
import vmft.service.guest.Draft;
import vmft.service.guest.GuestBuilder;
import vmft.service.guest.Release;

/** An operator's own service: a folder with packages, a container image, or a Compose file. */
final class ServiceOptions {
  /**
   * Each command declares this parameter itself, because a mixin's parameters must begin with the
   * first one.
   */
  static final String COMMAND = "What the service runs (default: the command of its image).";

  /** The options that cannot change one service of a Compose file. */
  private static final String ONLY_FOR_SINGLE =
      "--package|--copy|--update-order|--publish|--health-.*|--no-healthcheck";

  @Option(
      names = "--package",
      paramLabel = "NAME",
      description = "Give the service this Debian package and its dependencies. Repeatable.")
  private List<String> packages = List.of();

  @Option(
      names = "--container",
      paramLabel = "IMAGE",
      description =
          "Run this container image for riscv64 or amd64: a name in a registry, such as redis:8, an OCI folder (./images:TAG) or a saved archive (./app.tar).")
  private String container;

  @Option(
      names = {"--file", "-f"},
      paramLabel = "FILE",
      description =
          "Run the services of this Compose file. Repeat it for files that change the first.")
  private List<Path> files = List.of();

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "Also run the services of this profile of the Compose file. Repeatable.")
  private List<String> profiles = List.of();

  @Option(
      names = "--copy",
      paramLabel = "FROM:TO",
      description =
          "Copy a file or folder of this host into the service, such as ./shop:/shop. Repeatable.")
  private List<String> copies = List.of();

  @Option(
      names = {"--env", "-e"},
      paramLabel = "KEY[=VALUE]",
      description =
          "Set a variable of the service; without a value, to the one that it has here. Repeatable.")
  private List<String> variables = List.of();

  @Option(
      names = "--env-file",
      paramLabel = "FILE",
      description =
          "Set the variables of this file; with --file, read it instead of .env. Repeatable.")
  private List<Path> variableFiles = List.of();

  @Option(
      names = "--user",
      paramLabel = "USER[:GROUP]",
      description = "Run the service as this user (default: that of its image, else root).")
  private String user;

  @Option(
      names = "--workdir",
      paramLabel = "PATH",
      description = "Run the service in this folder (default: that of its image, else /).")
  private String workdir;

  @Option(
      names = "--sysctl",
      paramLabel = "NAME=VALUE",
      description =
          "Change a setting of the services' kernel, such as vm.swappiness=10. Repeatable.")
  private List<String> sysctls = List.of();

  @Option(names = "--refresh", description = "Look for newer Debian packages, and a newer kernel.")
  private boolean refresh;

  @Option(
      names = "--update-order",
      paramLabel = "stop-first|start-first",
      description =
          "With start-first, a new container starts beside the old one, and gets the new connections once it works. Both then use the volume (default stop-first).")
  private String updateOrder;

  @Mixin private HealthOptions health;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  private List<String> command() {
    return spec.commandLine().getParseResult().matchedPositionalValue(1, List.of());
  }

  static boolean isOne(OptionSpec option) {
    return MachineOptions.belongsTo(ServiceOptions.class, option)
        || MachineOptions.belongsTo(HealthOptions.class, option);
  }

  /** Whether the command describes a service, so that its first argument is a name and no guest. */
  boolean areGiven() {
    ParseResult typed = spec.commandLine().getParseResult();
    List<String> arguments = typed.originalArgs();
    if (!command().isEmpty()
        && (!arguments.contains("--")
            || arguments.size() - arguments.indexOf("--") <= command().size())) {
      // It may be the second half of a secret.
      String what =
          variables.isEmpty()
              ? " '" + command().get(0) + "'"
              : "; put a value with blanks in quotes";
      throw VmftException.badInput(
          "unexpected argument%s; see %s --help", what, Errors.typed(spec));
    }
    return !command().isEmpty() || typed.matchedOptions().stream().anyMatch(ServiceOptions::isOne);
  }

  /** Returns the machine with a new guest, if the command describes a service. */
  MachineOptions buildFor(MachineOptions machine, ArchitectureFacts.Inquiry facts)
      throws InterruptedException {
    return areGiven()
        ? machine.withGuest(
            build(machine.guest(), machine.wanted(), facts, GuestBuilder.Defaults.USUAL))
        : machine;
  }

  /** What a command does with the services, while their files are at hand. */
  @FunctionalInterface
  interface Use<T> {
    T apply(GuestBuilder builder, Draft draft) throws IOException, InterruptedException;
  }

  boolean refreshes() {
    return refresh;
  }

  boolean hasFiles() {
    return !files.isEmpty();
  }

  /** Whether the options say enough for a new machine. */
  boolean areWhole() {
    return hasFiles()
        || container != null
        || (!command().isEmpty() && !(packages.isEmpty() && copies.isEmpty()));
  }

  /**
   * The release that the options amend.
   *
   * @param service the one that they are about
   * @param described the images as the machine's description names them
   */
  record Amended(Release release, String service, String described) {}

  /** Returns the folder of the guest. */
  Path build(
      String name,
      Optional<Architecture> wanted,
      ArchitectureFacts.Inquiry facts,
      GuestBuilder.Defaults defaults)
      throws InterruptedException {
    return draft(
        name,
        wanted,
        facts,
        Optional.empty(),
        (builder, draft) -> builder.build(draft, defaults, true));
  }

  /**
   * Finds the images, and uses the result.
   *
   * @param amended empty if the options describe all
   */
  <T> T draft(
      String name,
      Optional<Architecture> wanted,
      ArchitectureFacts.Inquiry facts,
      Optional<Amended> amended,
      Use<T> use)
      throws InterruptedException {
    check(name);
    Path folder = UserFolders.cache(System.getenv()).resolve("services");
    Screen progress = new Screen(spec.commandLine().getErr());
    Optional<Amendment> amendment = amended.map(it -> amendmentOf(it, progress));
    Application application =
        amendment
            .map(it ->
                it.applyTo(amended.get().release.application(), amended.get().service)
                    .withSysctls(sysctls()))
            .orElseGet(() -> application(progress));
    Optional<GuestBuilder.Base> base = amendment.map(it -> baseOf(amended.get(), it, application));
    ArchitectureChoice choice = choose(name, wanted, facts.ask(), application);
    try (BuildCache cache = new BuildCache(folder, progress)) {
      GuestBuilder builder = new GuestBuilder(cache, progress);
      T result = use.apply(builder, builder.draft(name, application, choice, refresh, base));
      progress.finish();
      return result;
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED,
          "cannot build the guest in %s: %s".formatted(folder, FileProblem.of(e)),
          e);
    }
  }

  /** Refuses a name and options that no machine with services can have. */
  void check(String name) {
    spec.commandLine().getParseResult().matchedOptions().stream()
        .filter(MachineOptions::isFile)
        .findFirst()
        .ifPresent(it ->
            refuse(
                it.longestName()
                    + " cannot be combined with a service, which brings its own Linux"));
    if (name == null || !name.matches("\\w[\\w.-]{0,62}")) {
      refuse(
          "expected a name of up to 63 letters, digits and _.- first, as in %s shop --container IMAGE"
              .formatted(Errors.typed(spec)));
    }
    ServiceGuest.requireMemory(
        spec.commandLine().getParseResult().matchedOptionValue("--memory", null));
  }

  ArchitectureChoice choose(
      String name,
      Optional<Architecture> wanted,
      ArchitectureFacts facts,
      Application application) {
    // Only 'up' has that option. A guest of 'image' replaces no machine yet.
    boolean changes =
        spec.userObject() instanceof ImageCommand
            || spec.commandLine()
                .getParseResult()
                .hasMatchedOption(ArchitectureChoice.CHANGE_OPTION);
    return ArchitectureChoice.of(
        new ArchitectureChoice.Situation(
            name,
            wanted.map(ArchitectureFacts::processor),
            changes,
            Optional.ofNullable(System.getenv(ArchitectureChoice.VARIABLE))
                .filter(it -> !it.isEmpty())
                .map(it -> checked(ArchitectureChoice.VARIABLE, it, Architecture::of))
                .map(ArchitectureFacts::processor),
            facts.existing(),
            facts.obstacle(),
            wanted.isEmpty() && facts.existing().isEmpty()
                ? CopiedPrograms.processors(application)
                : Set.of()),
        application);
  }

  Application application(Progress progress) {
    return services(progress).withSysctls(sysctls());
  }

  private Map<String, String> sysctls() {
    Map<String, String> settings = new TreeMap<>();
    sysctls.stream()
        .map(it -> checked("--sysctl", it, Sysctls::parse))
        .forEach(it -> settings.put(it.getKey(), it.getValue()));
    return settings;
  }

  /** Refuses wrong options before a machine boots for them. */
  void checkAmendment() {
    var _ = List.of(amendment(true, _ -> {}), sysctls());
  }

  private Amendment amendmentOf(Amended amended, Progress progress) {
    Application old = amended.release.application();
    for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
      if (old.routed() && option.longestName().matches(ONLY_FOR_SINGLE)) {
        refuse(
            option.longestName()
                + " cannot change a service of a Compose file; write it into that file");
      }
    }
    Service service = old.service(amended.service);
    boolean hasImage = packages.isEmpty() && service.source() instanceof Service.Container;
    return amendment(hasImage || !service.lifecycle().health().command().isEmpty(), progress);
  }

  /** This host fetches only an image that the operator or the description names, and no guest. */
  private GuestBuilder.Base baseOf(Amended amended, Amendment amendment, Application next) {
    Application old = amended.release.application();
    Service service = old.service(amended.service);
    boolean hasOnlyTools = service.source().equals(new Service.Packages(List.of()));
    if (refresh && amendment.source().isEmpty()) {
      if (service.source() instanceof Service.Build) {
        refuse("--refresh cannot build the image of %s; use --file".formatted(service.name()));
      } else if (!amended.release.hasSourceIn(amended.described, service.name())) {
        refuse("--refresh: the last update is incomplete; repeat --container or --package");
      }
    }
    boolean renews = amendment.source().isPresent() || refresh || (hasOnlyTools && areWhole());
    return new GuestBuilder.Base(
        amended.release,
        next.names().stream()
            .filter(it -> renews && Amendment.isCopy(old.service(it), service))
            .collect(Collectors.toSet()),
        amendment.copies());
  }

  /**
   * @param hasCheck whether the service may have a health check without the options
   */
  private Amendment amendment(boolean hasCheck, Progress progress) {
    if (!profiles.isEmpty()) {
      refuse("--profile needs a Compose file; name it with --file");
    }
    if (container != null && !packages.isEmpty()) {
      refuse("choose one of --container and --package; to add files to an image, use --copy");
    }
    return new Amendment(
        container != null
            ? Optional.of(new Service.Container(container, Path.of(""), "--container"))
            : Optional.<Service.Source>of(new Service.Packages(packages))
                .filter(_ -> !packages.isEmpty()),
        Optional.of(command()).filter(it -> !it.isEmpty()),
        environment(progress),
        Optional.ofNullable(user).map(it -> checked("--user", it, Launch::requireUser)),
        Optional.ofNullable(workdir).map(it -> checked("--workdir", it, Mount::requirePath)),
        copies(),
        health.check(hasCheck || container != null),
        Optional.ofNullable(updateOrder)
            .map(it -> checked("--update-order", it, Lifecycle::isStartFirst)));
  }

  private Application services(Progress progress) {
    if (!files.isEmpty()) {
      for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
        if (option.longestName().equals("--publish")
            || (isOne(option)
                && !option
                    .longestName()
                    .matches("--file|--profile|--env-file|--sysctl|--refresh"))) {
          refuse(
              option.longestName()
                  + " cannot be combined with --file; write it into the Compose file, or its variables into .env");
        }
      }
      if (!command().isEmpty()) {
        refuse("a command cannot be combined with --file; write it into the Compose file");
      }
      return ComposeFile.read(
          new ComposeFile.Selection(
              files, variableFiles, profiles, spec.userObject() instanceof ConfigCommand),
          TypedText.environment(),
          progress);
    }
    if (container == null && packages.isEmpty() && copies.isEmpty() && profiles.isEmpty()) {
      refuse(
          Program.named(
              "a service needs --package, --copy, --container or --file. One option alone changes a machine that runs, or a stopped one with --detach; to run a command in one: ./vmft exec"));
    }
    if (!areWhole() && profiles.isEmpty()) {
      refuse(
          "the service needs a command at the end, as in: --package python3 --copy ./shop:/shop -- python3 /shop/app.py");
    }
    return amendment(false, progress).alone();
  }

  private Map<String, String> environment(Progress progress) {
    Map<String, String> environment = new TreeMap<>();
    Map<String, String> here = TypedText.environment();
    variableFiles.forEach(it -> environment.putAll(EnvFile.read(it, here, progress)));
    for (String variable : variables) {
      String[] pair = variable.split("=", 2);
      String value = pair.length == 2 ? pair[1] : here.get(variable);
      if (pair[0].isEmpty() || value == null) {
        // Anything else may be a value.
        refuse(
            "--env%s: expected KEY=VALUE, or the name of a variable that is exported here"
                .formatted(variable.matches("[A-Z_]+") ? " " + variable : ""));
      }
      environment.put(
          pair[0], pair.length == 2 ? value : TypedText.requireVariable(variable, value));
    }
    return environment;
  }

  private List<Mount.Copy> copies() {
    VolumeSetting volume = spec.commandLine().getParseResult().matchedOptionValue("--volume", null);
    Set<String> taken =
        new HashSet<>(volume == null ? Set.of() : Set.of(Mount.requirePath(volume.path())));
    List<Mount.Copy> mounts = new ArrayList<>();
    for (String copy : copies) {
      int colon = copy.lastIndexOf(":/");
      if (colon <= 0 || copy.matches(".*:r[ow]")) {
        refuse(
            "--copy: expected FROM:TO with an absolute TO, such as ./shop:/shop, found '%s'"
                .formatted(copy));
      }
      Path source = Path.of(copy.substring(0, colon)).toAbsolutePath().normalize();
      if (Files.notExists(source)) {
        refuse("--copy: there is no file or folder " + source);
      }
      String to =
          copy.substring(colon + 1)
              + (copy.endsWith("/") && !Files.isDirectory(source) ? source.getFileName() : "");
      String target = checked("--copy", to, Mount::requireTarget);
      if (!taken.add(target)) {
        refuse(
            "--copy: %s is already the place of another copy or of the volume; choose a path inside or beside it"
                .formatted(target));
      }
      if (container == null
          && !command().isEmpty()
          && Path.of(command().get(0)).startsWith(target)) {
        checkProgram(source.resolve(Path.of(target).relativize(Path.of(command().get(0)))));
      }
      mounts.add(new Mount.Copy(target, source, Mount.nameOf(Application.ONLY + target)));
    }
    return mounts;
  }

  /**
   * Refuses a program that is not executable, which would give an obscure error in the guest. A
   * missing program may come from a package.
   */
  private static void checkProgram(Path program) {
    if (!Files.isRegularFile(program)) {
      return;
    }
    try {
      if (!PosixFilePermissions.toString(Files.getPosixFilePermissions(program)).contains("x")) {
        refuse(
            "%s is not executable; type chmod +x %1$s, or name its interpreter first"
                .formatted(program));
      }
    } catch (IOException e) {
      refuse("cannot read %s: %s".formatted(program, FileProblem.of(e)));
    }
  }

  private static <T> T checked(String option, String value, Function<String, T> check) {
    try {
      return check.apply(value);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, option + ": " + e.getMessage(), e);
    }
  }

  private static void refuse(String why) {
    throw VmftException.badInput(why);
  }

  private static final class Screen implements Progress {
    private final PrintWriter out;
    private final long began = System.nanoTime();

    /** The progress bar, or null until packing begins. */
    private DiskProgress bar;

    Screen(PrintWriter out) {
      this.out = out;
    }

    void finish() {
      if (bar != null) {
        note(
            String.format(
                Locale.ROOT,
                "The files are ready after %.1f s.",
                (System.nanoTime() - began) / 1e9));
      }
    }

    @Override
    public void note(String line) {
      out.println("vmft: " + line);
    }

    @Override
    public void packed(long done, long total) {
      if (bar == null) {
        note("Packing the files of the services");
        bar = DiskProgress.on(out);
      }
      if (done < total) {
        bar.at(done, total, "");
      } else {
        bar.close();
      }
    }
  }
}
