package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.core.Failure;
import vmft.core.FileProblem;
import vmft.core.Program;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.host.records.VolumeSetting;
import vmft.machine.Architecture;
import vmft.net.PortRange;
import vmft.service.guest.GuestBuilder;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** Builds a guest for an operator's own service. The launcher builds the other kinds. */
@Command(
    name = "image",
    description = {
      "Build a guest: a small Linux, Debian on a disk, or your own service.",
      "",
      "These are the options for a service, which 'up NAME' and 'run NAME' then start.",
      "${vmft} image --help has the other kinds of guest."
    })
final class ImageCommand extends Subcommand {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the guest.")
  private String name;

  /** The guest's name from the option, as in {@code vmft image linux --name NAME}. */
  @Option(names = "--name", hidden = true)
  private String otherName;

  @Mixin private ServiceOptions services;

  @Parameters(index = "1..*", paramLabel = "-- COMMAND", description = ServiceOptions.COMMAND)
  @SuppressWarnings("UnusedVariable") // read by the mixin
  private List<String> command;

  @Option(
      names = {"--memory", "-m"},
      paramLabel = "SIZE",
      converter = MemorySizeConverter.class,
      description = "The memory of its machines (default: 256 MiB, and 256 for each service).")
  private Integer memory;

  @Option(names = "--volume", paramLabel = "PATH:SIZE", description = "The volume of its machines.")
  private VolumeSetting volume;

  @Option(
      names = "--publish",
      paramLabel = "[HOST:]PORT:GUESTPORT[/udp]",
      description = "A port or a range of its machines. Repeatable.")
  private List<String> ports = List.of();

  @Option(
      names = "--arch",
      paramLabel = "riscv64|amd64",
      description = "The architecture of its machines (default: as for 'up').")
  private Architecture architecture;

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    if (!services.areGiven()) {
      throw VmftException.badInput(
          Program.named(
              "expected --package, --copy, --container or --file; see ./vmft image --help"));
    }
    try {
      ports = ports.stream().flatMap(it -> PortRange.expand(it).stream()).toList();
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, "--publish: " + e.getMessage(), e);
    }
    String own = Objects.requireNonNullElse(otherName, name);
    Path place = UserFolders.data(System.getenv()).resolve("guests").resolve(own);
    Path taken = Guests.resolve(own);
    if ((GuestFolder.isOne(taken) || Files.isRegularFile(taken))
        && ServiceGuest.in(taken).isEmpty()) {
      throw VmftException.badInput("the name %s is taken by %s; choose another one", own, taken);
    }
    Path guest =
        services.build(
            own,
            Optional.ofNullable(architecture),
            () -> ArchitectureFacts.ofGuest(place, tls.settings(), own),
            new GuestBuilder.Defaults(
                Optional.ofNullable(memory),
                Optional.ofNullable(volume).map(Object::toString),
                ports));
    ServiceGuest built = ServiceGuest.in(guest).orElseThrow();
    built.check(volume);
    try {
      GuestBuilder.install(guest, place);
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED, "cannot write %s: %s".formatted(place, FileProblem.of(e)), e);
    }
    err()
        .printf(
            Program.named("vmft: %s has %s. To start it: ./vmft up %1$s%n"), own, built.images());
    println(place);
    return ExitStatus.OK.code();
  }
}
