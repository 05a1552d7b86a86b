package vmft.host.decisions;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.host.decisions.Health.Evidence;
import vmft.host.decisions.Health.Gap;
import vmft.host.decisions.Health.Kind;
import vmft.host.decisions.Health.Sighting;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Fields;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.host.records.Reach;
import vmft.host.records.Setting;
import vmft.host.records.StoreRecord;
import vmft.host.records.VolumeReport;
import vmft.nbd.NbdUri;
import vmft.packet.Contact;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.Durability;
import vmft.replica.ReplicaStatus;
import vmft.tas.Majority;

/**
 * Looks for the gaps in the {@link Health} of a machine that runs.
 *
 * @param live the replica that knows most
 * @param gaps receives what is found
 */
record Inspection(MachineRecord machine, Evidence seen, Sighting live, List<Gap> gaps) {
  void run() {
    outputs();
    backup();
    votes();
    live.reach()
        .map(Reach::diskFault)
        .ifPresent(fault -> add(Kind.DISK, "its disk does not answer: %s", fault));
    damage(live, machine.holder().host());
    followers().forEach((host, it) -> damage(it, host));
    machine.described().map(Description::blueprint).ifPresent(this::services);
    if (machine.described().filter(it -> it.blueprint().isDurable()).isPresent()) {
      store(live, machine.holder().host());
      followers().forEach((host, it) -> store(it, host));
    }
  }

  private void damage(Sighting replica, String host) {
    long blocks = replica.reach().map(Reach::volume).map(VolumeReport::damagedBlocks).orElse(0L);
    if (blocks > 0) {
      add(
          Kind.DAMAGE,
          "its volume on %s has %s that no other host has provided, so the guest gets I/O errors there. If a host with a copy is down, start it; otherwise see docs/reference/VOLUMES.md",
          host,
          blocks == 1 ? "a damaged block" : blocks + " damaged blocks");
    }
  }

  /** The replica learns of a fault first, and the arbiter learns last that it has passed. */
  private void store(Sighting replica, String host) {
    Optional<Durability.Report> report = replica.reach().map(Reach::store);
    Optional<String> recorded =
        machine.stores().stream()
            .filter(it -> it.host().equals(host))
            .flatMap(it -> machine.faultOf(it).stream())
            .map(StoreRecord::why)
            .findFirst();
    Optional<String> fault = report.map(Durability.Report::fault).or(() -> recorded);
    if (fault.isPresent()) {
      add(
          Kind.STORE,
          "its store on %s has failed, so a power cut may lose its memory: %s. The host writes a new store when it can",
          host,
          fault.get());
    } else if (report.isEmpty()) {
      add(Kind.STORE, "its replica on %s keeps no store", host);
    }
  }

  private void add(Kind kind, String text, Object... values) {
    gaps.add(new Gap(kind, text.formatted(values)));
  }

  private void outputs() {
    ReplicaStatus status = live.status();
    if (status.state().isClaiming()) {
      add(Kind.OUTPUT, "clients wait, because a replica asks the arbiter who continues");
    } else if (status.clientsWait() != null) {
      add(
          Kind.OUTPUT,
          Program.named(
              "clients wait, because %s. To continue without the backup: ./vmft unprotect %s"),
          status.clientsWait(),
          machine.name());
    }
  }

  private void backup() {
    ReplicaStatus status = live.status();
    if (!status.isProtected()) {
      add(Kind.BACKUP, "%s. %s", status.reason(), howToProtect(status));
    } else if (status.weakness() != null) {
      add(Kind.BACKUP, "%s", status.weakness());
    } else if (live.reach().isPresent() && status.term() == machine.term()) {
      // Backups of older releases do not record themselves, and follow only their own release.
      if (machine.backups().isEmpty() || followers().isEmpty()) {
        add(Kind.BACKUP, "its backup has not confirmed that it could take over");
      } else if (machine.backupHosts().equals(List.of(machine.holder().host()))) {
        add(Kind.BACKUP, "its backup runs on the same host; stop one of them");
      }
    } else if (status.term() != machine.term() && followers().isEmpty()) {
      add(Kind.BACKUP, "it has just lost a replica");
    }
  }

  /**
   * Returns the backups that follow the live replica, by host. A backup that the primary names may
   * not have heard of its term yet.
   */
  Map<String, Sighting> followers() {
    List<String> named =
        live.status().roster().backups().stream()
            .map(Roster.Entry::replica)
            .filter(it -> !it.isEmpty())
            .toList();
    Map<String, Sighting> followers = new TreeMap<>(seen.backups());
    followers
        .values()
        .removeIf(it ->
            it.status().state() != ReplicaState.BACKUP
                || (it.status().term() != live.status().term()
                    && !named.contains(it.status().roster().replica())));
    return followers;
  }

  private String howToProtect(ReplicaStatus status) {
    if (status.protectionOff()) {
      return Program.named("To turn protection on: ./vmft reprotect ") + machine.name();
    }
    if (status.state() != ReplicaState.UNPROTECTED) {
      return live.reach()
          .map(Reach::volume)
          .map(VolumeReport::join)
          .filter(it -> status.state() == ReplicaState.ADDING_BACKUP && it.totalBytes() > 0)
          .map(VolumeReport.Join::sentence)
          .orElse(seen.fresh() ? "That needs no operator" : "A new backup needs a majority");
    }
    if (machine.described().filter(Description::detached).isEmpty()) {
      return Program.named("To protect it, type on another host: ./vmft up ") + machine.name();
    }
    // The record of a host that has just died is still fresh.
    List<String> candidates =
        seen.fleet().candidates(machine).stream()
            .filter(it -> votes(seen.fleet().host(it).orElseThrow()))
            .toList();
    if (!candidates.isEmpty()) {
      // A record from before the takeover would offer the host that has taken over.
      return "It gets a backup on "
          + (status.term() == machine.term() ? String.join(" or ", candidates) : "another host");
    }
    return seen.fleet().hosts().stream()
        .filter(host ->
            host.present().isPresent()
                && host.isDraining()
                && !host.name().equals(machine.holder().host()))
        .findFirst()
        .map(host ->
            Program.named("To get a backup on %s, type there: ./vmft host drain --cancel")
                .formatted(host.name()))
        .orElseGet(this::withoutCandidate);
  }

  /** The obstacles of the hosts that are up follow as gaps of their own. */
  private String withoutCandidate() {
    List<String> down =
        seen.fleet().hosts().stream()
            .filter(it -> !votes(it) && it.facts().filter(HostFacts::witness).isEmpty())
            .map(HostRecord::name)
            .filter(it -> !it.equals(machine.holder().host()))
            .toList();
    return "No other host can take a backup"
        + (down.isEmpty() ? "" : " until %s returns".formatted(String.join(" or ", down)));
  }

  /** A replica that loses its partner's host needs a majority without that host. */
  private void votes() {
    List<String> members = seen.members();
    List<String> voting =
        seen.fleet().hosts().stream().filter(this::votes).map(HostRecord::name).toList();
    Majority majority = Majority.of(members, voting);
    if (!seen.fresh() || members.stream().allMatch(host -> majority.losing(host).exists())) {
      return;
    }
    List<String> silent = members.stream().filter(it -> !voting.contains(it)).toList();
    Optional<HostRecord> sick =
        seen.fleet().hosts().stream()
            .filter(host -> host.present().filter(HostFacts::arbiterDiskSick).isPresent())
            .findFirst();
    if (sick.isPresent()) {
      add(
          Kind.SPARE_VOTE,
          "%s does not vote until the disk of its arbiter has room and works, so no further host may fail",
          sick.get().name());
    } else if (!majority.exists()) {
      add(
          Kind.SPARE_VOTE,
          "%s did not answer in time, so it is unknown whether a takeover would find a majority. The hosts may be overloaded",
          String.join(" and ", silent));
    } else if (silent.isEmpty()) {
      add(
          Kind.SPARE_VOTE,
          Program.named(
              "a takeover needs the votes of three hosts; add one with ./vmft host invite"));
    } else if (silent.stream().allMatch(seen.fleet()::hasBrokenLink)) {
      add(
          Kind.SPARE_VOTE,
          "a broken link keeps %s from voting, so no further host may fail",
          String.join(" and ", silent));
    } else {
      add(
          Kind.SPARE_VOTE,
          "%s not vote, so no further host may fail. %s",
          String.join(" and ", silent) + (silent.size() == 1 ? " does" : " do"),
          howToRegainVote(silent));
    }
  }

  private String howToRegainVote(List<String> silent) {
    List<String> down = silent.stream().filter(it -> !seen.fleet().isUp(it)).toList();
    if (down.isEmpty()) {
      return "It has just started or failed, or is overloaded";
    }
    String where = down.equals(silent) ? "there" : "on " + String.join(" and ", down);
    return down.stream()
        .filter(it -> !seen.fleet().isDraining(it))
        .findFirst()
        .map(it ->
            Program.named(
                    "Start vmft.service or ./vmft host %s, or reconnect it. If it is lost, type ./vmft host remove %s, and then add a new host")
                .formatted(where, it))
        .orElse(Program.named("After the maintenance, start vmft.service or ./vmft host ") + where);
  }

  boolean votes(HostRecord host) {
    return seen.votes(host);
  }

  private void services(Blueprint blueprint) {
    List<Reach> spares = followers().values().stream().flatMap(it -> it.reach().stream()).toList();
    if (blueprint.usesGateways()) {
      gateways(blueprint, spares);
    } else if (blueprint.sharesCard()
        || blueprint.get(Setting.SWITCH).or(() -> blueprint.get(Setting.BRIDGE)).isPresent()) {
      cable(blueprint, spares);
    }
    spares.stream()
        .map(Reach::diskFault)
        .filter(Objects::nonNull)
        .forEach(fault -> add(Kind.SPARE_DISK, "the backup's disk does not answer: %s", fault));
    blueprint
        .sharedDisk()
        .flatMap(disk -> memberAt(NbdUri.parse(disk.replaceFirst(",.*", "")).host()))
        .ifPresent(host ->
            add(
                Kind.SPARE_DISK,
                "its disk is only on %s; a --volume would be on both replicas' hosts",
                host));
  }

  private void gateways(Blueprint blueprint, List<Reach> spares) {
    Optional<Fleet.Conflict> conflict = seen.fleet().conflict(machine.name(), blueprint);
    if (conflict.isPresent()) {
      add(
          Kind.NETWORK,
          "%s has port %d, too; stop and remove one of the two",
          conflict.get().machine(),
          conflict.get().port());
      return;
    }
    Reach reach = live.reach().orElse(new Reach(false, List.of(), null));
    String faults =
        reach.gateways().stream()
            .filter(it -> it.fault() != null)
            .collect(
                Collectors.groupingBy(
                    Reach.Gateway::fault,
                    TreeMap::new,
                    Collectors.mapping(Reach.Gateway::host, Collectors.joining(", "))))
            .entrySet()
            .stream()
            .map(it -> "; " + it.getValue() + ": " + it.getKey())
            .collect(Collectors.joining());
    List<String> serving = reach.serving();
    if (serving.isEmpty()) {
      add(Kind.NETWORK, "no host publishes its ports%s", faults);
    } else if (seen.fleet().isOneComputer()) {
      return; // a port can be opened only once there
    } else if (serving.size() == 1) {
      add(Kind.SPARE_NETWORK, "only %s publishes its ports%s", serving.get(0), faults);
    } else if (spares.stream()
        .anyMatch(it -> it.serving().stream().allMatch(machine.holder().host()::equals))) {
      add(Kind.SPARE_NETWORK, "the backup reaches no other host that publishes its ports");
    }
  }

  private void cable(Blueprint blueprint, List<Reach> spares) {
    String cable =
        blueprint
            .get(Setting.BRIDGE)
            .map(bridge -> "the network behind " + bridge)
            .or(() -> blueprint.get(Setting.LAN).map(it -> "the network of its address"))
            .orElseGet(() -> "its switch at " + blueprint.get(Setting.SWITCH).orElseThrow());
    Contact own = live.reach().map(Reach::knownContact).orElse(Contact.UNKNOWN);
    if (own == Contact.NONE) {
      add(Kind.NETWORK, "it does not reach %s", cable);
    } else if (spares.stream().anyMatch(it -> it.knownContact().isWorseThan(own))) {
      add(Kind.SPARE_NETWORK, "the backup does not reach %s", cable);
    } else if (own == Contact.UNPROVEN && !spares.isEmpty() && !seen.fleet().isOneComputer()) {
      add(
          Kind.SPARE_NETWORK,
          "no device in %s answers %s, so clients may not reach it. Check that host's switch port",
          cable,
          machine.holder().host());
    } else {
      Stream.concat(live.reach().stream(), spares.stream())
          .map(Reach::networkGap)
          .filter(Objects::nonNull)
          .distinct()
          .forEach(it -> add(Kind.SPARE_NETWORK, "%s", it));
    }
    String cure =
        blueprint.get(Setting.PUBLISH).isPresent()
            ? Program.named(
                    ". To publish its ports on every host: ./vmft stop %s && ./vmft start %1$s")
                .formatted(machine.name())
            : "; --publish and --bridge depend on no single host";
    blueprint
        .get(Setting.SWITCH)
        .flatMap(Fields::address)
        .flatMap(address -> memberAt(address.host()))
        .ifPresent(
            host -> add(Kind.SPARE_NETWORK, "clients reach it only through %s%s", host, cure));
  }

  /** A server elsewhere is none of the hosts whose loss PROTECTED speaks of. */
  private Optional<String> memberAt(String address) {
    return seen.fleet().hosts().stream()
        .filter(host -> !seen.fleet().isOneComputer())
        .filter(host -> host.address().equals(address) || host.name().equals(address))
        .map(HostRecord::name)
        .findFirst();
  }
}
