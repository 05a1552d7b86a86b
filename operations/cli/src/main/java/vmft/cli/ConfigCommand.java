package vmft.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import vmft.control.ThisHost;
import vmft.find.ListedMachines;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.net.PortRange;
import vmft.net.Publication;
import vmft.service.Application;
import vmft.service.ArchitectureChoice;
import vmft.service.Outline;
import vmft.service.guest.GuestBuilder;

/** Reads the options of {@code up} with its {@link UpArguments}, and prints the result. */
@Command(
    name = "config",
    description = {
      "Show what vmft understands of a Compose file, or of the options of up.",
      "",
      "It takes the options of '${vmft} up', and fetches, builds and starts nothing. Values of"
          + " variables stay hidden. With the name of a machine, it considers that machine's architecture."
          + " With a disk or a description, it checks what will work after the move."
    },
    footer = {
      "",
      "Examples:",
      "  ${vmft} config --file compose.yaml",
      "  ${vmft} config 100.conf",
      "  ${vmft} config cache --container redis:8 --publish 6379:6379"
    })
final class ConfigCommand extends Subcommand {
  @Mixin private ReplicaOptions own;
  @Mixin private UpOptions upOptions;
  @Mixin private ServiceOptions service;
  @Mixin private ProtocolOptions protocol;

  @Mixin
  @SuppressWarnings("UnusedVariable") // printed like every typed option
  private VerboseOption verbose;

  @Parameters(index = "1..*", paramLabel = "-- COMMAND", description = ServiceOptions.COMMAND)
  @SuppressWarnings("UnusedVariable") // read by the mixin
  private List<String> command;

  private final List<String> lines = new ArrayList<>();
  private UpArguments up;

  @Override
  public Integer call() throws InterruptedException {
    up =
        new UpArguments(
            this, own.machine(), upOptions, service, protocol, own.givenNetwork(), this::note);
    boolean local = ThisHost.list(own.machine().tls()).isEmpty();
    if (local) {
      up.checkForThisComputer();
    } else {
      up.checkForList();
    }
    if (own.machine().foreignMachine().isPresent()) {
      checkMove(local);
      return ExitStatus.OK.code();
    } else if (service.areGiven()) {
      describeServices(local);
    } else {
      describeGuest(local);
    }
    lines.forEach(this::println);
    return ExitStatus.OK.code();
  }

  private void describeServices(boolean local) {
    String name = up.name();
    boolean isNamed = own.machine().guest() != null || isGiven("--name");
    service.check(own.machine().guest() == null ? name : own.machine().guest());
    Application application = service.application(this::note);
    ArchitectureFacts facts = facts(name);
    if (isNamed) {
      add("name", name);
    } else {
      facts = new ArchitectureFacts(Optional.empty(), facts.obstacle());
    }
    ArchitectureChoice choice = service.choose(name, own.machine().wanted(), facts, application);
    add(
        "architecture",
        choice.processor()
            + ", "
            + choice.reason()
            + choice.proviso(application).map(it -> "; " + it).orElse(""));
    ServiceGuest guest = ServiceGuest.of(application);
    Map<Setting, String> settings =
        new TreeMap<>(up.with(own.machine().withUnbuilt(guest)).order(local).request().given());
    if (facts.existing().isEmpty()) {
      settings.putIfAbsent(
          Setting.MEMORY, Integer.toString(GuestBuilder.usualMemoryMiB(application)));
      if (!isGiven("--disk")) {
        settings.putIfAbsent(Setting.VOLUME, guest.volume().toString());
      }
    }
    addMachine(settings);
    lines.addAll(Outline.of(application));
  }

  private void checkMove(boolean local) throws InterruptedException {
    MachineOptions machine = DiskGuest.inspect(own.machine(), this);
    DiskGuest guest = machine.diskGuest().orElseThrow();
    UpRequest request = up.with(machine).order(local).request();
    Map<Setting, String> settings = new TreeMap<>(request.given());
    Blueprint whole = request.guest().orElseThrow();
    for (Setting each : List.of(Setting.MEMORY, Setting.HARTS)) {
      settings.put(each, whole.get(each).orElseThrow());
    }
    guest.mac().ifPresent(_ -> settings.put(Setting.MAC, whole.get(Setting.MAC).orElseThrow()));
    add("name", up.name());
    addMachine(settings);
    whole.get(Setting.UUID).ifPresent(it -> add("uuid", it));
    lines.addAll(guest.describeDisks());
    lines.forEach(this::println);
    out().flush();
    guest.report(machine, this);
  }

  private void describeGuest(boolean local) {
    String name = up.name();
    add("name", name);
    var existing = own.machine().hasGuest() ? Optional.empty() : facts(name).existing();
    if (existing.isPresent()) {
      add("architecture", existing.get() + ", as before");
    } else {
      add("guest", own.machine().hint()); // or says which guests there are
      add("architecture", own.machine().architecture() + ", as its guest is");
    }
    addMachine(up.order(local).request().given());
  }

  private ArchitectureFacts facts(String name) {
    ListedMachines list = ListedHosts.machines(own.machine().tls(), this::note).list();
    list.failure()
        .ifPresent(it ->
            note("WARNING: the hosts may lead to another architecture, but do not answer: " + it));
    return ArchitectureFacts.of(list, name);
  }

  /** Options that are no settings of the machine follow as they are typed. */
  private void addMachine(Map<Setting, String> settings) {
    Map<String, String> shown = new TreeMap<>();
    for (OptionSpec option : typed().matchedOptions()) {
      if (!ServiceOptions.isOne(option)
          && !Set.of("--arch", "--name").contains(option.longestName())) {
        shown.put(
            option.longestName(),
            option.arity().max() == 0
                ? Setting.YES
                : String.join(", ", option.originalStringValues()));
      }
    }
    settings.forEach((setting, value) -> {
      switch (setting) {
        case GUEST -> {}
        case MEMORY -> shown.put(setting.option(), value + " MiB");
        case PUBLISH -> shown.put(setting.option(), ranges(value));
        default -> shown.put(setting.option(), value);
      }
    });
    shown.forEach((option, value) -> add(option.replaceFirst("^--", ""), value));
  }

  private static String ranges(String ports) {
    return PortRange.of(Stream.of(ports.split(" ")).map(Publication::parse).toList()).stream()
        .map(Object::toString)
        .collect(Collectors.joining(", "));
  }

  private void add(String key, String value) {
    lines.add(Outline.line(key, value));
  }
}
