package vmft.host.decisions;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import vmft.core.VmftException;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.Setting;
import vmft.host.records.VolumeSetting;
import vmft.mail.ServicesReport;

/**
 * Decides whether {@code vmft up} replaces the services of a machine. A replacement powers the
 * guest off, and boots the next one with the same volume.
 */
public record Replacement(Fleet fleet, MachineRecord machine, UpRequest request) {
  /** What precedes the decision of {@link Up}. */
  public enum Step {
    NONE,
    /** The guest is off already, so it boots without {@code --new}. */
    BOOT,
    /** The guest has to power off first. */
    POWER_OFF
  }

  /**
   * Whether to wait for a live replica that is only slow, or is taking over. Otherwise the request
   * would be refused with the advice {@code --new}.
   */
  public boolean needsAnswer() {
    return machine.hasReplica() && changesServices() && !request.anew();
  }

  private boolean changesServices() {
    return machine.has(it -> it.hasServices() && !request.differences(it).isEmpty());
  }

  /**
   * @param answers whether the holder answers
   * @throws VmftException if the service would no longer find its data
   */
  public Step step(boolean answers) {
    Optional<Blueprint> guest =
        request.given().containsKey(Setting.GUEST) ? request.guest() : machine.blueprint();
    Optional<String> services = guest.flatMap(it -> it.get(Setting.SERVICES));
    if (!machine.has(Blueprint::hasServices) || services.isEmpty()) {
      return Step.NONE;
    }
    if (services.get().startsWith(ServicesReport.ONLY + "=")
        && request.given().containsKey(Setting.VOLUME)) {
      VolumeSetting next = VolumeSetting.parse(request.given().get(Setting.VOLUME));
      machine
          .blueprint()
          .flatMap(Blueprint::volume)
          .ifPresent(it -> it.requireSameFolder(next, machine.name()));
    }
    return switch (machine.state()) {
      case UNCLAIMED, OFF, REPLACING -> Step.BOOT;
      case RUNNING, LOST -> answers && changesServices() ? Step.POWER_OFF : Step.NONE;
      case BOOTING, SAVED, UNKNOWN, UNDESCRIBED, REMOVED -> Step.NONE;
    };
  }

  /**
   * The boot that would follow the power-off.
   *
   * @throws VmftException if that boot would be refused, so that the machine has to run on
   */
  public Change.Boot next(Inventory here) {
    String live = machine.holder().host();
    if (!request.detach() && !machine.isDetached() && !live.equals(here.host())) {
      throw VmftException.badInput(
          "%s runs on %s, and this command would change it; type it there, or add --detach",
          machine.name(), live);
    }
    MachineRecord off =
        machine.claimed(machine.term() + 1, new Holder.Off(machine.holder().copies()));
    UpRequest booting = request.booting(Set.of(live));
    Change change =
        new Up(fleet, off, Duration.ZERO, false, Optional.empty(), here, false, booting).change();
    if (change instanceof Change.Boot boot) {
      return boot;
    }
    throw VmftException.badInput(
        change instanceof Change.Refuse refusal
            ? refusal.why()
            : machine.name() + " cannot be replaced now; repeat the command");
  }

  /** What changes, in the operator's words. */
  public String changes() {
    return request.differences(machine.blueprint().orElseThrow()).stream()
        .map(it -> it == Setting.GUEST ? "its program" : it.option())
        .collect(Collectors.joining(", "));
  }
}
