package vmft.watch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import vmft.control.GuestDeath;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.core.MachineId;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.host.records.Archiving;
import vmft.host.records.Blueprint;
import vmft.host.records.Finding;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.mail.ServicesReport;
import vmft.picture.PictureData.Sample;
import vmft.replica.ReplicaStatus;
import vmft.watch.MachineEvent.Kind;

/** What has happened to a machine while it was watched. Not thread-safe. */
public final class MachineHistory {
  /** Bounds the history; an operator reads only the latest events. */
  private static final int MAX_EVENTS = 50;

  /** One a second, for five minutes. */
  private static final int MAX_SAMPLES = 300;

  /** A little less than a second, because replicas are asked several times in each. */
  private static final long SAMPLE_MICROS = 900_000;

  private final String name;
  private final Deque<Sample> samples = new ArrayDeque<>();
  private final Deque<MachineEvent> events = new ArrayDeque<>();

  private final ServiceAlarms alarms = new ServiceAlarms();

  /** The findings of each host. */
  private final Map<String, List<Finding>> findings = new TreeMap<>();

  /** The last report, or null before the first one. */
  private MachineReport last;

  /** The message that no replica answers; null while one does. */
  private String silence;

  /** The replica that was last live; null if none was. */
  private ReplicaReport live;

  /** Where the machine ran before it moved; null if it has not. */
  private String movedFrom;

  /** The report at the end of the last sample. */
  private ReplicaReport sampled;

  /** The judgement of a machine that the arbiter knows; null for any other. */
  private Checkup checkup;

  /** The last level that operators were told, and the last replica that held the machine. */
  private Health.Level told;

  private Holder holder;

  /** The time of the last death of the guest that operators were told. */
  private long toldDeathMicros;

  private boolean hasArchiveAlarm;

  public MachineHistory(String name) {
    this.name = name;
  }

  /**
   * Compares a report with the last one. The first report yields the initial state.
   *
   * @param millis wall clock, since 1970 UTC
   * @return what has changed, in order
   */
  public List<MachineEvent> update(MachineReport now, long millis) {
    List<MachineEvent> found = new ArrayList<>();
    BiConsumer<Kind, String> add =
        (kind, text) -> found.add(new MachineEvent(millis, kind, name, text));
    boolean known = last != null && silence == null;
    boolean wasProtected = known && last.isProtected();
    boolean replaced = wasProtected && now.isProtected() && term(now) > term(last);
    if (replaced) { // the change happened between two polls
      add.accept(Kind.UNPROTECTED, name + " was NOT PROTECTED: it had lost a replica.");
    }
    if (!now.isProtected() && (wasProtected || !known)) {
      add.accept(Kind.UNPROTECTED, now.protection());
    }
    if (now.first().status().state().isLive()) {
      if (live != null && !live.isSameAs(now.first())) {
        add.accept(
            Kind.MOVED,
            "%s moved from %s to %s.".formatted(name, live.place(), now.first().place()));
        movedFrom = live.place();
      }
      live = now.first();
      sample();
    }
    if (now.isProtected() && (!wasProtected || replaced)) {
      add.accept(Kind.PROTECTED, now.protection());
    }
    last = now;
    silence = null;
    watchGuest(MachineId.displayName(name), millis, add);
    return keep(found);
  }

  /**
   * Updates the history of a machine that the arbiter knows, and returns the new events.
   *
   * @param lasting whether a silence has lasted long enough to be reported
   */
  public List<MachineEvent> update(Checkup now, boolean lasting, long millis) {
    List<MachineEvent> found = new ArrayList<>();
    BiConsumer<Kind, String> add =
        (kind, text) -> found.add(new MachineEvent(millis, kind, name, text));
    Health.Level level = now.health().level();
    String machine = now.machine().name();
    boolean wasProtected = told == Health.Level.PROTECTED;
    if (wasProtected
        && level == Health.Level.PROTECTED
        && now.machine().holder().heir().isEmpty()
        && now.machine().term() > checkup.machine().term()) {
      add.accept(
          Kind.UNPROTECTED,
          machine + " was NOT PROTECTED: it had lost a replica."); // between two polls
      told = Health.Level.NOT_PROTECTED;
    }
    checkup = now;
    boolean changed =
        (told == null || kindOf(told) != kindOf(level))
            && (lasting || level != Health.Level.SILENT);
    if (changed && level != Health.Level.PROTECTED) {
      add.accept(kindOf(level), now.sentence());
    }
    follow(now.machine(), add);
    if (changed && level == Health.Level.PROTECTED) {
      add.accept(Kind.PROTECTED, now.sentence());
    }
    told = changed ? level : told;
    silence = level == Health.Level.SILENT && lasting ? now.sentence() : null;
    last = now.report().orElse(null);
    if (last != null && last.first().status().state().isLive()) {
      live = last.first();
      sample();
    }
    watchGuest(machine, millis, add);
    watchArchives(now, millis, add);
    return keep(found);
  }

  private void watchArchives(Checkup now, long millis, BiConsumer<Kind, String> add) {
    Optional<String> alarm = now.archiveAlarm(TimeUnit.MILLISECONDS.toSeconds(millis));
    String machine = now.machine().name();
    if (alarm.isPresent() && !hasArchiveAlarm) {
      add.accept(Kind.UNARCHIVED, "%s: %s.".formatted(machine, alarm.get()));
    } else if (alarm.isEmpty() && hasArchiveAlarm && now.archiving().isPresent() && !isStopped()) {
      add.accept(Kind.ARCHIVED, machine + " has a new archive.");
    }
    hasArchiveAlarm = alarm.isPresent();
  }

  /** Returns the records of a machine that gets archives. */
  Optional<Archiving> archiving() {
    return Optional.ofNullable(checkup).flatMap(Checkup::archiving);
  }

  /** Whether its last archive has failed, or is old. */
  boolean hasArchiveAlarm() {
    return hasArchiveAlarm;
  }

  private void watchGuest(String machine, long millis, BiConsumer<Kind, String> add) {
    GuestDeath death = last == null ? null : last.first().death();
    if (death != null && death.atMicros() > toldDeathMicros) {
      toldDeathMicros = death.atMicros();
      add.accept(Kind.DIED, machine + ": " + death.sentence());
    }
    services().ifPresent(it -> alarms.update(machine, it, millis, add));
  }

  private void follow(MachineRecord machine, BiConsumer<Kind, String> add) {
    Holder now = machine.holder();
    if (!machine.hasReplica()) {
      return;
    }
    if (holder != null && !holder.replica().equals(now.replica())) {
      if (machine.wasBooted()) {
        add.accept(
            Kind.RESTARTED, "%s was booted again on %s.".formatted(machine.name(), now.host()));
      } else if (!holder.host().equals(now.host())) {
        add.accept(
            Kind.MOVED,
            "%s moved from %s to %s.".formatted(machine.name(), holder.host(), now.host()));
        movedFrom = holder.host();
      }
    }
    holder = now;
  }

  /**
   * Takes what a host has found wrong with its files of this machine.
   *
   * @param all oldest first, with those that have been taken before
   * @param sinceMillis earlier findings are no news
   * @return as in {@link #update}
   */
  public List<MachineEvent> onFindings(String host, List<Finding> all, long sinceMillis) {
    Set<Finding> known = Set.copyOf(findings.getOrDefault(host, List.of()));
    findings.put(host, all);
    return keep(
        all.stream()
            .filter(it -> it.kind() != Finding.Kind.DIFFERED)
            .filter(it -> it.millis() >= sinceMillis && !known.contains(it))
            .map(it ->
                new MachineEvent(
                    it.millis(),
                    it.kind() == Finding.Kind.REPAIRED ? Kind.REPAIRED : Kind.DAMAGED,
                    name,
                    it.machine() + ": " + it.sentence(host)))
            .toList());
  }

  /** The blocks and files that each host has repaired. */
  Map<String, Long> repairs() {
    Map<String, Long> counts = new TreeMap<>();
    findings.forEach((host, all) ->
        counts.put(
            host,
            all.stream()
                .filter(it -> it.kind() == Finding.Kind.REPAIRED)
                .mapToLong(Finding::count)
                .sum()));
    return counts;
  }

  private static Kind kindOf(Health.Level level) {
    return switch (level) {
      case PROTECTED -> Kind.PROTECTED;
      case NOT_PROTECTED, PAUSED -> Kind.UNPROTECTED;
      case SILENT -> Kind.SILENT;
      case OFF -> Kind.OFF;
      case STOPPED -> Kind.STOPPED;
    };
  }

  /** Whether an operator has stopped the machine, so that it needs no alarm. */
  boolean isStopped() {
    return checkup != null && checkup.health().level() == Health.Level.STOPPED;
  }

  /** Returns the machine's architecture, or empty unless the arbiter knows the machine. */
  Optional<String> architecture() {
    return Optional.ofNullable(checkup)
        .flatMap(it -> it.machine().blueprint())
        .map(it -> it.architecture().toString());
  }

  /** The guest's last report, while its machine runs. */
  Optional<ServicesReport> services() {
    return last().filter(it -> answers() && !isStopped()).map(it -> it.first().services());
  }

  /** A line for each service that is down, or one if that is unknown. */
  List<String> servicesDown() {
    if (isStopped() || !answers() || last == null) {
      return List.of();
    }
    if (last.first().hasDeadGuest()) {
      return List.of(last.first().death().sentence());
    }
    ServicesReport report = last.first().services();
    if (report == null) {
      boolean hasServices = checkup != null && checkup.machine().has(Blueprint::hasServices);
      return hasServices ? List.of("its guest has not reported its services yet") : List.of();
    }
    return report.isStale()
        ? report.lines()
        : report.services().stream()
            .filter(it -> it.hasProblem() || it.isPending())
            .map(ServicesReport.Service::sentence)
            .toList();
  }

  /** Whether a replica has answered lately. */
  boolean answers() {
    return !isSilent() && (checkup == null || checkup.health().level() != Health.Level.OFF);
  }

  /** Whether the machine runs, but its clients get no answers. */
  boolean clientsWait() {
    return checkup == null
        ? last != null && last.pause().isPresent()
        : checkup.health().level() == Health.Level.PAUSED;
  }

  /**
   * No replica answers.
   *
   * @param text one line that says so
   * @return as in {@link #update}
   */
  public List<MachineEvent> fallSilent(String text, long millis) {
    boolean known = silence != null;
    silence = text;
    return known ? List.of() : keep(List.of(new MachineEvent(millis, Kind.SILENT, name, text)));
  }

  private void sample() {
    boolean begins =
        sampled == null
            || !sampled.isSameAs(live)
            || sampled.status().log().entries() > live.status().log().entries();
    if (!begins && live.atMicros() - sampled.atMicros() < SAMPLE_MICROS) {
      return;
    }
    if (!begins) {
      double seconds = (live.atMicros() - sampled.atMicros()) / 1e6;
      ReplicaStatus status = live.status();
      keep(
          samples,
          MAX_SAMPLES,
          new Sample(
              live.atMicros() / 1000,
              (status.count() - sampled.status().count()) / seconds,
              (status.log().entries() - sampled.status().log().entries()) / seconds,
              null,
              null,
              status.isProtected() ? status.pace().holdNanos() / 1e3 : null,
              status.isProtected() ? status.pace().lagNanos() / 1e3 : null));
    }
    sampled = live;
  }

  private List<MachineEvent> keep(List<MachineEvent> found) {
    found.forEach(event -> keep(events, MAX_EVENTS, event));
    return found;
  }

  private static <T> void keep(Deque<T> all, int most, T next) {
    all.addLast(next);
    if (all.size() > most) {
      all.removeFirst();
    }
  }

  private static long term(MachineReport machine) {
    return machine.first().status().term();
  }

  public String name() {
    return name;
  }

  /** What the replicas said last; empty if none has ever answered. */
  public Optional<MachineReport> last() {
    return Optional.ofNullable(last);
  }

  /** Whether no replica answers. */
  public boolean isSilent() {
    return silence != null;
  }

  public boolean isProtected() {
    if (checkup != null) {
      return checkup.health().level() == Health.Level.PROTECTED;
    }
    return silence == null && last != null && last.isProtected();
  }

  /** See {@link Health#toleratedFailures}. */
  int toleratedFailures() {
    if (checkup != null) {
      return checkup.health().toleratedFailures();
    }
    return isProtected() ? 1 : 0;
  }

  /** The sentence, and for a protected machine of the hosts how many may fail. */
  String headline() {
    return checkup != null && isProtected() ? sentence() + " " + checkup.tolerance() : sentence();
  }

  /** Says first whether clients wait, then whether the machine is protected. */
  public String sentence() {
    if (checkup != null) {
      return checkup.sentence();
    }
    if (silence != null || last == null) {
      return Objects.requireNonNullElse(silence, name + " has not answered yet.");
    }
    return last.pause().map(pause -> pause + " ").orElse("") + last.protection();
  }

  /** Returns the events, oldest first. */
  public List<MachineEvent> events() {
    return List.copyOf(events);
  }

  /** What the live replica did in each second, oldest first. */
  List<Sample> samples() {
    return List.copyOf(samples);
  }

  /** Where the machine ran before it moved; null if it has not. */
  String movedFrom() {
    return movedFrom;
  }

  /** The name of a replica's host if the arbiter knows it, or else its address. */
  String hostOf(ReplicaReport replica) {
    if (checkup == null) {
      return replica.place();
    }
    return checkup.backups().entrySet().stream()
        .filter(it -> it.getValue().isSameAs(replica))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(checkup.machine().holder().host());
  }

  /** Returns the name of the host of the replica that a backup follows, or else its address. */
  String hostOfPrimary(ReplicaReport backup) {
    return checkup == null ? backup.partnerPlace() : checkup.machine().holder().host();
  }
}
