package vmft.host.decisions;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.host.records.Blueprint;
import vmft.host.records.BrokenLink;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.HostDisk;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;
import vmft.host.records.Setting;
import vmft.host.records.StoreRecord;
import vmft.host.records.TimeSpan;
import vmft.tas.Majority;

/**
 * What operators read about a machine that does not run, and what they can type. No advice loses
 * data without naming it.
 */
public final class Advice {
  /**
   * The advice without a majority, for a caller that does not know on which hosts the service runs.
   */
  public static final String NO_MAJORITY =
      Program.named(
          "no majority of the hosts answers; ./vmft doctor finds those that are down or cut off");

  private Advice() {}

  /**
   * Returns the advice without a majority, with the likely cause.
   *
   * @param listening the members whose arbiter accepts connections, as even a starved one does
   */
  public static String noMajority(List<String> members, Set<String> listening) {
    List<String> down = members.stream().filter(it -> !listening.contains(it)).toList();
    if (Majority.of(members, List.copyOf(listening)).exists()) {
      return Program.named(
              "no majority of the hosts answers in time, although %s accept connections. They may be overloaded, or have a full or failing disk; ./vmft doctor checks room and links")
          .formatted(String.join(" and ", new TreeSet<>(listening)));
    }
    return Program.named(
            "no majority of the hosts answers; start vmft.service or ./vmft host on %s. Where it runs, ./vmft doctor checks names, ports and room, and its log names a failing disk."
                + " If they are lost for good, docs/reference/TROUBLESHOOTING.md has the steps")
        .formatted(String.join(" and ", down));
  }

  /** One line for a host that waits. */
  public static String of(NextStep.Reason reason, MachineRecord machine) {
    String name = machine.name();
    String host = machine.holder().host();
    return switch (reason) {
      case NOT_DESCRIBED -> forgotten(name);
      case OFF -> off(machine);
      case STOPPED ->
          Program.named("%s is stopped. To continue it: ./vmft start %1$s").formatted(name);
      case NOT_THIS_HOST -> "this host takes no replica of " + name + " now";
      case SICK_DISK ->
          Program.named("the disk of this host is full, fails or hangs; see ./vmft status");
      case UNFIT ->
          Program.named("this host cannot take a replica of %s; see ./vmft status").formatted(name);
      case SPARE ->
          "SPARE: the machine runs at %s and has a backup. This host becomes the next one"
              .formatted(host);
      case PROTECTION_OFF ->
          Program.named("an operator has turned protection off; to turn it on: ./vmft reprotect ")
              + name;
      case TURN -> "another host comes first for " + name;
      case NO_ANSWER -> noAnswer(machine);
      case SAVED_ELSEWHERE -> savedOn(machine);
      case STORED_ELSEWHERE -> storedOn(name, machine.currentStores());
      case LOST -> lost(machine);
      case NO_CURRENT_COPY -> noCurrentCopy(machine);
      case UNREPORTED_COPY -> unreported(machine, machine.copies().unreported());
      case OLDER_COPY -> olderCopy(machine);
      case NO_GUEST ->
          Program.named(
                  "this host lacks the guest of %s, and waits for one that has it. If that lasts, type"
                      + " ./vmft recover %1$s on such a host, which sets the copy here aside. %2$s")
              .formatted(name, withoutGuest(name));
    };
  }

  /**
   * Returns the advice for a wait, with what else may help if the arbiter counts on files that this
   * host lacks.
   */
  public static String of(NextStep.Wait wait, MachineRecord machine, Inventory here) {
    return wait.missingFiles(machine, here)
        .flatMap(it -> forMissingFiles(it, machine, here.host()))
        .orElseGet(() -> of(wait.reason(), machine));
  }

  /** What to do on a host that has reported missing files; empty for other obstacles. */
  static Optional<String> forMissingFiles(Obstacle.Kind kind, MachineRecord machine, String host) {
    String otherwise =
        switch (kind) {
          case MISSING_MEMORY -> savedOn(machine);
          case MISSING_VOLUME ->
              machine.currentCopies().size() > 1
                  ? otherDisk(machine, host)
                  : noCurrentCopy(machine);
          case MISSING_GUEST -> of(NextStep.Reason.NO_GUEST, machine);
          default -> null;
        };
    return Optional.ofNullable(otherwise)
        .map(it ->
            Program.named(
                    "if a disk of this host is not mounted, mount it. If ./vmft recover %s was cut short, repeat it. Otherwise, %s")
                .formatted(machine.name(), it));
  }

  /** Appends the obstacles of hosts to a statement, if there are any. */
  public static String withCauses(String statement, List<String> causes) {
    return causes.isEmpty() ? statement : "%s (%s)".formatted(statement, String.join(". ", causes));
  }

  static String off(MachineRecord machine) {
    String name = machine.name();
    boolean hasDisk = machine.has(it -> it.storage() == Blueprint.Storage.COPIES);
    return switch (machine.state()) {
      case UNCLAIMED ->
          Program.named(
                  "the arbiter does not know which host has %s. Type this on the host that ran it last, or"
                      + " where the command was cut short: ./vmft recover %1$s. If no host has its files:"
                      + " ./vmft up %1$s --new --discard-memory%2$s")
              .formatted(name, hasDisk ? " --discard-disk none" : "");
      case REPLACING ->
          Program.named(
                  "an up is replacing %s. If that was interrupted, the hosts boot the machine within a minute. To boot the old version now: ./vmft start %1$s")
              .formatted(name);
      default ->
          machine.has(Blueprint::hasServices)
              ? Program.named(
                      "%s has powered off, as it may during ./vmft stop and during an up that changes it. Repeat that command, or boot it as it was: ./vmft start %1$s")
                  .formatted(name)
              : Program.named(
                      "%s was switched off by its guest. To start it again: ./vmft up %1$s --new")
                  .formatted(name);
    };
  }

  static String withoutGuest(String name) {
    return Program.named(
            "If no host can start it for lack of its guest, boot it from the guest's files: ./vmft up %s --new --discard-memory")
        .formatted(name);
  }

  static String noAnswer(MachineRecord machine) {
    return "%s runs on %s, which does not answer here"
        .formatted(machine.name(), machine.holder().host());
  }

  static String savedOn(MachineRecord machine) {
    return Program.named(
            "%s is saved on %s, and continues there. Start that host. If it is lost, so is the machine's memory: ./vmft up %1$s --new --discard-memory")
        .formatted(machine.name(), String.join(" or ", machine.keepers()));
  }

  /**
   * Returns the advice for a durable machine that no replica runs, and whose stores are on hosts
   * that are down.
   */
  static String storedOn(String name, List<Copy> stores) {
    return Program.named(
            "%s continues from its store on %s. Start that host. If the store is lost, so is the machine's memory: ./vmft up %1$s --new --discard-memory")
        .formatted(name, hosts(stores, " or "));
  }

  static String hosts(List<Copy> stores, String conjunction) {
    return stores.stream().map(Copy::host).collect(Collectors.joining(conjunction));
  }

  static String storeFault(StoreRecord fault) {
    String what = fault.state() == StoreRecord.State.LAPSED ? "has failed" : "cannot be recovered";
    return "its store on %s %s: %s".formatted(fault.store().host(), what, fault.why());
  }

  /** Says what remains of a durable machine whose stores are all unusable. */
  static String withoutStore(MachineRecord machine, Blueprint blueprint) {
    String left =
        blueprint.volume().isPresent()
            ? "Its volume is left, with everything that the guest has flushed"
            : Program.named(
                    "An earlier state may be left; to save it, type there: ./vmft snapshot %s FILE --at -0s")
                .formatted(machine.name());
    return Program.named(
            "The hosts keep trying. %s. To give up its memory and boot it: ./vmft up %s --new --discard-memory")
        .formatted(left, machine.name());
  }

  /**
   * Returns the advice for a machine that only these hosts can start. It is empty if all of them
   * are down, because only then may an advice give their data up.
   */
  static Optional<String> waitsFor(Stream<String> hosts, Fleet fleet, MachineRecord machine) {
    List<String> up = hosts.filter(fleet::isUp).toList();
    String text;
    if (up.isEmpty()) {
      return Optional.empty();
    } else if (up.stream().allMatch(fleet::isDraining)) {
      text = Program.named("it continues only on %s, after this there: ./vmft host drain --cancel");
    } else if (machine.isDetached()) {
      text = "it waits for %s to start it";
    } else {
      text = Program.named("to start it, type on %s: ./vmft up %s");
    }
    return Optional.of(text.formatted(String.join(" or ", up), machine.name()));
  }

  static String lost(MachineRecord machine) {
    return Program.named(
            "%s ran on %s, and its replica there has been silent for long. Only that can have its memory. To give it up and boot the machine: ./vmft up %1$s --new")
        .formatted(machine.name(), machine.holder().host());
  }

  /** Returns the advice for a host that has lost one of two current disks. */
  private static String otherDisk(MachineRecord machine, String host) {
    List<Copy> others =
        machine.currentCopies().stream().filter(it -> !it.host().equals(host)).toList();
    return "%s has a current disk of %s, too. If the machine does not start there, boot it from that disk: %s"
        .formatted(hosts(others, " and "), machine.name(), giveUp(machine, host));
  }

  private static String giveUp(MachineRecord machine) {
    return giveUp(machine, machine.hostsOfCopies(","));
  }

  /** The command that boots a machine without its memory, and without the disks on these hosts. */
  private static String giveUp(MachineRecord machine, String hosts) {
    boolean hasMemory = machine.copies().areStores() || machine.holder() instanceof Holder.Saved;
    return Program.named("./vmft up %s --new%s%s")
        .formatted(
            machine.name(),
            hasMemory ? " --discard-memory" : "",
            hosts.isEmpty() ? "" : " --discard-disk " + hosts);
  }

  static String noCurrentCopy(MachineRecord machine) {
    if (machine.currentCopies().isEmpty()) {
      return Program.named(
              "no host is known to have the newest disk of %s. On the host whose disk is to count:"
                  + " ./vmft up %1$s --new --discard-disk none")
          .formatted(machine.name());
    }
    String rest =
        machine.olderCopies().isEmpty()
            ? "no other is known. To boot with this host's, or an empty one"
            : "type on %s, which has the newest of the others"
                .formatted(machine.olderCopies().get(0).copy().host());
    return ("the newest disk of %s is on %s, so it starts there. If that disk is lost for good, %s:"
            + " %s")
        .formatted(machine.name(), machine.hostsOfCopies(" or "), rest, giveUp(machine));
  }

  /**
   * @param hosts with newer copies than this one, the newest first
   */
  static String betterCopy(MachineRecord machine, List<String> hosts, UpRequest request) {
    Set<String> all = new TreeSet<>(request.discardedDisks());
    all.addAll(hosts);
    return "%s has a newer disk of %s than this host; type this command there. To give that up, too: --discard-disk %s"
        .formatted(hosts.get(0), machine.name(), String.join(",", all));
  }

  static String unreported(MachineRecord machine, List<Copy> silent) {
    return ("the copy of %s on %s may be newer, so the start waits up to %d s for that host."
            + " If it is newer and returns later, it is set aside")
        .formatted(machine.name(), hosts(silent, " or "), Copies.PATIENCE.toSeconds());
  }

  /** Returns the advice for a machine with a current copy that must not start. */
  static String olderCopy(MachineRecord machine) {
    List<Copy> furthest = machine.copies().furthest();
    if (furthest.isEmpty() || machine.copies().needOperator()) {
      return Program.named(
              "the files of %s on %s are missing or older than they were, as after a restore. Bring"
                  + " the newer ones back. To continue from the older ones instead, type on their host:"
                  + " ./vmft recover %1$s. If no host has any: %3$s")
          .formatted(machine.name(), hosts(machine.copies().current(), " and "), giveUp(machine));
    }
    return Program.named(
            "the copy of %s on %s is the newest, so it starts there. If that host is lost for"
                + " good, type on the host of the other copy: ./vmft recover %1$s. If no host has any: %3$s")
        .formatted(machine.name(), hosts(furthest, " and "), giveUp(machine));
  }

  static String cannotSave(MachineRecord machine, String obstacle) {
    return Program.named(
            "%s runs on, because its %d MiB of memory may not be saved: %s. Repair that. If the backup has a"
                + " better disk, you can move the machine with ./vmft failover %1$s. To try it all the same, add --force")
        .formatted(
            machine.name(), machine.described().orElseThrow().blueprint().memoryMiB(), obstacle);
  }

  /** Returns the advice for a host that is up, but has a sick disk. */
  public static String sickDisk(String host, HostDisk disk) {
    return disk.describe(host)
        + (disk.isUnusable()
            ? ". That host takes replicas again once its disk works"
            : ". Replace it. That host takes replicas only if no other one does, until a week passes without repairs");
  }

  /** Returns the advice for a host that is about to leave, and alone has a machine's data. */
  public static String keptOnlyOn(String host, String name) {
    return Program.named(
            "%s does not run, and only %s has its data. Before that host goes for good, drain it while"
                + " another host can take a copy. If none does, end its drain, type ./vmft start %1$s, and"
                + " drain it again")
        .formatted(name, host);
  }

  static String forgotten(String name) {
    return Program.named(
            "this host has files of %s, which the arbiter does not know. If no replica of it runs,"
                + " type this on the host that ran it last: ./vmft recover %1$s")
        .formatted(name);
  }

  static String forgottenMemory(String name) {
    return Program.named(
            "--new would discard the memory of %s that this host has. To continue it: ./vmft recover"
                + " %1$s. To boot it instead, add --discard-memory")
        .formatted(name);
  }

  static String undescribed(MachineRecord machine) {
    return Program.named(
            "%s ran on %s, which has been silent for long. Type ./vmft up %1$s there. If that host"
                + " is lost, so is the machine's memory: ./vmft up %1$s --new")
        .formatted(machine.name(), machine.holder().host());
  }

  static String undescribedDisk(MachineRecord machine) {
    return Program.named(
            "the arbiter lacks the settings that belong to the disk of %s; type on %s: ./vmft recover %1$s. If that disk is lost for good: %s")
        .formatted(machine.name(), machine.hostsOfCopies(" or "), giveUp(machine));
  }

  static String savedMemory(MachineRecord machine) {
    return Program.named(
            "--new would discard the memory of %s that is saved on %s. To continue it: ./vmft start"
                + " %1$s. To boot it instead, add --discard-memory")
        .formatted(
            machine.name(),
            machine.currentStores().isEmpty()
                ? machine.holder() instanceof Holder.Saved
                    ? String.join(" and ", machine.keepers())
                    : machine.holder().host()
                : hosts(machine.currentStores(), " and "));
  }

  static String replacedDisk(MachineRecord machine) {
    return "this would discard the disk of %s on %s. If you want that, add --discard-disk %s"
        .formatted(machine.name(), machine.hostsOfCopies(" and "), machine.hostsOfCopies(","));
  }

  /** Says how a command differs from a machine, and how to get either. */
  static String differences(
      MachineRecord machine, Blueprint blueprint, UpRequest request, List<Setting> differences) {
    String name = machine.name();
    String what =
        differences.stream()
            .map(setting -> difference(setting, blueprint, request))
            .collect(Collectors.joining("; "));
    boolean keepsMemory = differences.stream().allMatch(it -> request.keepsMemory(it, blueprint));
    String stop = machine.hasReplica() ? Program.named("type ./vmft stop ") + name + ", then " : "";
    String boot =
        machine.hasReplica() || machine.state() == MachineState.SAVED
            ? "--new --discard-memory. For the guest, that is like a power cut"
            : "--new";
    String change =
        keepsMemory && !differences.isEmpty() && !stop.isEmpty()
            ? "To change it, %srepeat this command without --new".formatted(stop)
            : blueprint.bootsDisk() && !stop.isEmpty()
                ? Program.named(
                        "To boot it with the change, type ./vmft stop %s --power-off, then repeat this command with --new")
                    .formatted(name)
                : "To boot it with the change, %srepeat this command with %s".formatted(stop, boot);
    String other =
        differences.contains(Setting.GUEST) ? " A second machine needs another --name." : "";
    return what.isEmpty()
        ? "%s is %s. %s".formatted(name, stop.isEmpty() ? "not running" : "running", change)
        : Program.named("%s has %s.%s To use it as it is: ./vmft up %1$s. %s")
            .formatted(name, what, other, change);
  }

  private static String difference(Setting setting, Blueprint blueprint, UpRequest request) {
    if (setting == Setting.GUEST) {
      return "another guest";
    }
    if (setting == Setting.DISK_SIZES
        || (setting == Setting.VOLUME && blueprint.get(Setting.DRIVES).isPresent())) {
      return "a smaller disk";
    }
    if (setting == Setting.DURABLE) {
      return blueprint.isDurable() ? "--durable" : "no --durable";
    }
    if (setting == Setting.KEEP && blueprint.isDurable()) {
      return "--keep %s, not %s"
          .formatted(new TimeSpan(blueprint.keep()), request.given().get(setting));
    }
    String wanted = request.given().get(setting);
    return blueprint
        .get(setting)
        .map(has -> "%s %s, not %s".formatted(setting.option(), has, wanted))
        .orElse("no " + setting.option());
  }

  /** The settings that an operator has chosen, as options. */
  public static String settings(Blueprint blueprint) {
    String options =
        blueprint.settings().entrySet().stream()
            .filter(it -> it.getKey() != Setting.GUEST && it.getKey() != Setting.LAN)
            .filter(it -> blueprint.chosen().contains(it.getKey()) || it.getKey() == Setting.VOLUME)
            .filter(it -> it.getKey() != Setting.DURABLE || blueprint.isDurable())
            .map(it ->
                it.getKey().option() + (it.getKey() == Setting.DURABLE ? "" : " " + it.getValue()))
            .collect(Collectors.joining(" "));
    return options.isEmpty() ? "those of its guest, without a network" : options;
  }

  static String stopFirst(String name) {
    return Program.named("%s is running; stop it first: ./vmft stop %1$s").formatted(name);
  }

  /**
   * The last line of {@code vmft stop}.
   *
   * @param usable the hosts with a usable copy, if any are known
   */
  public static String stopped(MachineRecord machine, List<String> usable) {
    String text =
        switch (machine.state()) {
          case SAVED ->
              Program.named("%s is stopped, and saved on %3$s. To continue it: ./vmft start %1$s");
          case LOST ->
              machine.copies().areStores()
                  ? Program.named(
                      "%s is stopped. It ran on %s, which is silent. To continue it from its store: ./vmft start %1$s")
                  : "%s is stopped, but not saved: it ran on %s, which is silent.";
          default -> Program.named("%s is stopped. To boot it: ./vmft start %1$s");
        };
    String keepers = String.join(" and ", usable.isEmpty() ? machine.keepers() : usable);
    return text.formatted(machine.name(), machine.holder().host(), keepers);
  }

  public static String brokenLinks(List<BrokenLink> links) {
    return "the link %s is broken, although these hosts run. Check their firewalls, routes and MTU"
        .formatted(links.stream().map(BrokenLink::toString).collect(Collectors.joining(", and ")));
  }

  /** A replica leaves, although no further backup has joined. */
  public static String gap(String machine, String why) {
    return "%s will be NOT PROTECTED until it has a new backup, because %s."
        .formatted(machine, why);
  }

  public static String takenPort(Fleet.Conflict taken) {
    return Program.named(
            "port %d belongs to %s; choose another one, or free it: ./vmft remove %2$s")
        .formatted(taken.port(), taken.machine());
  }
}
