package vmft.host.decisions;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.DiskSizes;
import vmft.host.records.SearchDomains;
import vmft.host.records.Setting;
import vmft.net.LoopbackPorts;

/**
 * What an operator has typed after {@code vmft up}.
 *
 * @param given the settings that options name
 * @param guest the machine as this host would create it, with a new life; empty without the guest
 * @param anew whether a run that has ended or is lost may be replaced
 * @param discardsMemory whether saved memory may be given up
 * @param discardedDisks the hosts whose copies of the disk may be given up
 * @param restores whether a file replaces the content of the volume
 * @param stocked other hosts that have been given the guest
 * @param backups how many the machine should have; 0 for as many as before
 * @param hostPorts what the guest may reach of its host's 127.0.0.1; empty for the same as before
 * @param changesArchitecture whether a machine with services may get a guest of the other one
 */
public record UpRequest(
    Map<Setting, String> given,
    Optional<Blueprint> guest,
    boolean detach,
    boolean anew,
    boolean discardsMemory,
    Set<String> discardedDisks,
    boolean restores,
    Set<String> stocked,
    int backups,
    Optional<LoopbackPorts> hostPorts,
    boolean changesArchitecture) {
  /** The request that leaves a machine to the hosts, and changes no setting. */
  public static final UpRequest DETACHED =
      new UpRequest(Map.of(), Optional.empty(), true, false, false, Set.of(), false);

  /** Creates a request as the operator types it. */
  public UpRequest(
      Map<Setting, String> given,
      Optional<Blueprint> guest,
      boolean detach,
      boolean anew,
      boolean discardsMemory,
      Set<String> discardedDisks,
      boolean restores) {
    this(
        given,
        guest,
        detach,
        anew,
        discardsMemory,
        discardedDisks,
        restores,
        Set.of(),
        0,
        Optional.empty(),
        false);
  }

  /**
   * Returns this request for a machine that has powered off, after these hosts have got the guest.
   */
  public UpRequest booting(Set<String> hosts) {
    return new UpRequest(
        given,
        guest,
        detach,
        true,
        discardsMemory,
        discardedDisks,
        restores,
        hosts,
        backups,
        hostPorts,
        changesArchitecture);
  }

  /** Returns this request once the run that {@code --new} meant has been replaced or continued. */
  public UpRequest lapsed() {
    return new UpRequest(
        given, guest, detach, false, false, Set.of(), false, Set.of(), backups, hostPorts, false);
  }

  /** Returns this request with one more setting. */
  public UpRequest with(Setting setting, String value) {
    Map<Setting, String> more = new TreeMap<>(given);
    more.put(setting, value);
    return new UpRequest(
        more,
        guest,
        detach,
        anew,
        discardsMemory,
        discardedDisks,
        restores,
        stocked,
        backups,
        hostPorts,
        changesArchitecture);
  }

  public UpRequest withBackups(int count) {
    return new UpRequest(
        given,
        guest,
        detach,
        anew,
        discardsMemory,
        discardedDisks,
        restores,
        stocked,
        count,
        hostPorts,
        changesArchitecture);
  }

  public UpRequest withHostPorts(Optional<LoopbackPorts> ports) {
    return new UpRequest(
        given,
        guest,
        detach,
        anew,
        discardsMemory,
        discardedDisks,
        restores,
        stocked,
        backups,
        ports,
        changesArchitecture);
  }

  public UpRequest changingArchitecture(boolean changes) {
    return new UpRequest(
        given,
        guest,
        detach,
        anew,
        discardsMemory,
        discardedDisks,
        restores,
        stocked,
        backups,
        hostPorts,
        changes);
  }

  /** Whether this host has a guest of the machine's name that is not the machine's. */
  public boolean hasOtherGuestThan(Blueprint blueprint) {
    return guest
        .filter(it -> !it.get(Setting.GUEST).equals(blueprint.get(Setting.GUEST)))
        .isPresent();
  }

  /** The given settings that a machine does not have. */
  public List<Setting> differences(Blueprint blueprint) {
    return given.keySet().stream()
        .filter(setting -> setting != Setting.LAN && !isLocal(setting, blueprint))
        .filter(setting -> !given.get(setting).equals(valueIn(blueprint, setting)))
        .filter(setting -> restores || !DiskSizes.areMet(setting, given.get(setting), blueprint))
        .filter(setting -> setting != Setting.APPEND || !lacksOnlySearchDomains(blueprint))
        .sorted()
        .toList();
  }

  private boolean lacksOnlySearchDomains(Blueprint blueprint) {
    return blueprint.sharesCard()
        && SearchDomains.remove(BootWish.remove(blueprint.get(Setting.APPEND).orElse("")))
            .equals(given.get(Setting.APPEND));
  }

  private static String valueIn(Blueprint blueprint, Setting setting) {
    String usual =
        switch (setting) {
          case DURABLE -> Setting.NO;
          case KEEP -> blueprint.isDurable() ? Blueprint.DEFAULT_KEEP : null;
          default -> null;
        };
    return switch (setting) {
      case VOLUME ->
          blueprint.get(Setting.DRIVES).isPresent() ? null : blueprint.get(setting).orElse(null);
      case WISH -> BootWish.of(blueprint).map(BootWish::word).orElse(null);
      case APPEND -> blueprint.get(setting).map(BootWish::remove).orElse(null);
      default -> blueprint.get(setting).orElse(usual);
    };
  }

  /** Whether a stopped machine can continue with the given value of this setting. */
  boolean keepsMemory(Setting setting, Blueprint blueprint) {
    return switch (setting) {
      case PUBLISH -> blueprint.get(Setting.PUBLISH).isPresent();
      case DURABLE -> !blueprint.isDurable();
      case KEEP -> true;
      default -> false;
    };
  }

  /** Each {@code vmft up} may know the machine's bridge or switch under another name. */
  private boolean isLocal(Setting setting, Blueprint blueprint) {
    return (setting == Setting.BRIDGE || setting == Setting.SWITCH)
        && !anew
        && !detach
        && blueprint.get(setting).isPresent();
  }

  /**
   * Keeps what no option replaces.
   *
   * @param takesGuest whether this host's guest replaces the machine's, with its own settings
   */
  public Blueprint applyTo(Blueprint old, boolean takesGuest) {
    Blueprint base = takesGuest ? guest.orElse(old) : old;
    Map<Setting, String> settings = new TreeMap<>(base.settings());
    Set<Setting> chosen = new TreeSet<>(old.chosen());
    if (base.architecture() != old.architecture()) {
      chosen.removeAll(Set.of(Setting.CPU, Setting.ENGINE));
    }
    old.settings()
        .forEach((setting, value) -> {
          if (setting != Setting.GUEST && (chosen.contains(setting) || setting == Setting.VOLUME)) {
            settings.put(setting, value);
          }
        });
    // The division of a volume changes only with its content.
    Blueprint ofVolume = restores ? base : old;
    settings.compute(Setting.DRIVES, (_, _) -> ofVolume.settings().get(Setting.DRIVES));
    if (old.get(Setting.DRIVES).isPresent()) {
      settings.compute(Setting.VOLUME, (_, _) -> ofVolume.settings().get(Setting.VOLUME));
    }
    boolean bringsRelease =
        takesGuest
            && (hasOtherGuestThan(old)
                || guest.flatMap(BootWish::of).filter(BootWish::isBuilt).isPresent());
    if (old.hasServices() && !bringsRelease) { // naming the same guest again changes no service
      List.of(Setting.APPEND, Setting.SERVICES)
          .forEach(it -> settings.compute(it, (_, _) -> old.settings().get(it)));
    }
    given.keySet().forEach(setting -> settings.keySet().removeAll(excludedBy(setting)));
    settings.putAll(given);
    if (!anew) { // a guest that continues has read its settings already
      old.get(Setting.LAN)
          .filter(it -> settings.containsKey(Setting.ADDRESS))
          .ifPresent(it -> settings.put(Setting.LAN, it));
    }
    if (settings.containsKey(Setting.BRIDGE) || settings.containsKey(Setting.SWITCH)) {
      settings.remove(Setting.LAN);
    }
    if (settings.containsKey(Setting.LAN)) { // the search domains come with that setting
      Blueprint origin = anew && given.containsKey(Setting.LAN) ? guest.orElse(old) : old;
      settings.computeIfPresent(
          Setting.APPEND, (key, typed) -> SearchDomains.add(typed, SearchDomains.of(origin)));
    }
    chosen.addAll(given.keySet());
    chosen.removeAll(Set.of(Setting.WISH, Setting.DISK_SIZES));
    Optional<BootWish> wish =
        Optional.ofNullable(settings.remove(Setting.WISH))
            .map(BootWish::new)
            .or(() -> BootWish.of(bringsRelease ? base : anew ? BootWish.fulfilled(old) : old));
    Blueprint next =
        DiskSizes.apply(
            given, new Blueprint(old.life(), old.formerLives(), base.files(), settings, chosen));
    return wish.map(it -> it.in(next)).orElse(next);
  }

  /** A machine has one disk and one network card. */
  private Set<Setting> excludedBy(Setting setting) {
    return switch (setting) {
      case DISK -> Set.of(Setting.VOLUME);
      case VOLUME -> Set.of(Setting.DISK, Setting.DISK_READS);
      case PUBLISH ->
          Set.of(
              Setting.SWITCH,
              Setting.BRIDGE,
              Setting.ADDRESS,
              Setting.GATEWAY,
              Setting.DNS,
              Setting.LAN);
      case ADDRESS -> Set.of(Setting.PUBLISH, Setting.LAN);
      // With a prefix length, the address may be a new one on the machine's bridge.
      case LAN ->
          given.getOrDefault(Setting.ADDRESS, "").contains("/")
              ? Set.of()
              : Set.of(Setting.BRIDGE, Setting.SWITCH);
      case SWITCH -> Set.of(Setting.PUBLISH, Setting.BRIDGE);
      case BRIDGE -> Set.of(Setting.PUBLISH, Setting.SWITCH);
      default -> Set.of();
    };
  }
}
