package vmft.service;

import java.util.Optional;
import java.util.Set;
import vmft.core.Program;
import vmft.core.VmftException;

/**
 * Which architecture the machine of an application gets, and why. A machine that exists keeps its
 * architecture, because databases differ in the sign of {@code char}.
 *
 * @param reason continues "NAME is amd64, "
 */
public record ArchitectureChoice(Processor processor, String reason, Kind kind) {
  /** Names the architecture of new machines. */
  public static final String VARIABLE = "VMFT_ARCH";

  public static final String CHANGE_OPTION = "--change-arch";

  /** What becomes of the choice if a service has no image for it. */
  public enum Kind {
    /** The machine becomes riscv64, which can translate. */
    PREFERRED,
    /** The machine keeps its architecture. */
    FIXED,
    /** The machine keeps its architecture, but the operator may move it to another. */
    KEPT
  }

  /**
   * What is known before any image is fetched.
   *
   * @param option the value of {@code --arch}
   * @param changes whether an existing machine may get another architecture
   * @param variable the value of {@link #VARIABLE}
   * @param existing that of the machine, if it exists
   * @param obstacle why not all hosts can run amd64, as in "b cannot run amd64"
   * @param copied the processors of the programs that {@code --copy} brings
   */
  public record Situation(
      String name,
      Optional<Processor> option,
      boolean changes,
      Optional<Processor> variable,
      Optional<Processor> existing,
      Optional<String> obstacle,
      Set<Processor> copied) {}

  /**
   * The first choice.
   *
   * @throws VmftException if {@code --arch} would change a machine by accident
   */
  public static ArchitectureChoice of(Situation known, Application application) {
    if (known.option.isPresent()) {
      Processor wanted = known.option.get();
      if (!known.changes && known.existing.orElse(wanted) != wanted) {
        throw VmftException.badInput(
            Program.named(
                "%s is %s, and its data may depend on that; leave --arch out, or move it with its volume: ./vmft up %1$s --arch %s %s, and its other options"),
            known.name,
            known.existing.get(),
            wanted,
            CHANGE_OPTION);
      }
      return new ArchitectureChoice(wanted, "as --arch says", Kind.FIXED);
    }
    if (known.existing.isPresent()) {
      return new ArchitectureChoice(
          known.existing.get(), "as before", known.obstacle.isEmpty() ? Kind.KEPT : Kind.FIXED);
    }
    if (known.obstacle.isPresent()) {
      return new ArchitectureChoice(
          Processor.RISCV64, "because " + known.obstacle.get(), Kind.FIXED);
    }
    if (known.variable.isPresent()) {
      Processor wanted = known.variable.get();
      return new ArchitectureChoice(
          wanted,
          "as " + VARIABLE + " says",
          wanted == Processor.AMD64 ? Kind.PREFERRED : Kind.FIXED);
    }
    if (known.copied.contains(Processor.RISCV64)) {
      return new ArchitectureChoice(
          Processor.RISCV64, "because --copy brings a program for it", Kind.FIXED);
    }
    return application.services().stream()
        .filter(it -> it.source().platform().equals(Optional.of(Processor.RISCV64)))
        .findFirst()
        .map(it ->
            new ArchitectureChoice(
                Processor.RISCV64,
                "as the platform of service %s says".formatted(it.name()),
                Kind.FIXED))
        .orElse(new ArchitectureChoice(Processor.AMD64, "by default", Kind.PREFERRED));
  }

  /**
   * The next choice, after a service has turned out to have an image only for the other
   * architecture. It is this one if the machine translates that image.
   *
   * @param service as in "service db"
   * @throws VmftException if the machine cannot run the service
   */
  public ArchitectureChoice without(String service) {
    String why = "%s has no image for %s".formatted(service, processor);
    if (kind == Kind.PREFERRED) {
      return new ArchitectureChoice(Processor.RISCV64, "because " + why, Kind.FIXED);
    }
    if (processor == Processor.AMD64) {
      throw VmftException.badInput(
          "%s, and the machine is amd64, %s; choose another image, or a machine with --arch riscv64",
          why, reason);
    }
    return this;
  }

  /** How the images of an application can still change this choice; empty if they cannot. */
  public Optional<String> proviso(Application application) {
    boolean isOpen =
        kind == Kind.PREFERRED
            && !application.services().stream()
                .allMatch(it -> it.source() instanceof Service.Packages);
    return Optional.of(
            "%s if a service has no image for %s".formatted(processor.other(), processor))
        .filter(it -> isOpen);
  }

  /**
   * Returns the line that explains the choice to the operator.
   *
   * @param translates whether a service runs translated
   * @param allHaveAmd64 whether each service could have an image for amd64
   */
  public String line(String name, boolean translates, boolean allHaveAmd64) {
    String advice =
        allHaveAmd64 && translates && kind == Kind.KEPT
            ? " It is many times faster after an up with --arch amd64 " + CHANGE_OPTION + "."
            : "";
    return "%s is %s, %s.%s".formatted(name, processor, reason, advice);
  }
}
