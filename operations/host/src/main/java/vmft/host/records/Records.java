package vmft.host.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.core.Checksum;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.json.Json;
import vmft.net.LoopbackPorts;
import vmft.tas.Condition;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.Texts;
import vmft.tas.Transaction;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;

/**
 * How a {@link Fleet} is stored. The arbiter keeps one short text for each key, and gives each next
 * number of a key to one writer.
 *
 * <pre>
 * key                 number    text
 * NAME                term      {@link Holder}
 * NAME+backup         term      {@link BackupRecord}
 * NAME+backup2        term      the same, of a second backup
 * NAME+vacancy        term      a request for a further backup, which holds while it is repeated
 * NAME+copy/CHECKSUM  term      {@link KnownCopy} of the host with that checksum
 * NAME+store/CHECKSUM version   {@link StoreRecord} of the host with that checksum
 * NAME+has/CHECKSUM   version   {@link ProgressRecord} of the host with that checksum
 * NAME+fork/CHECKSUM  term      {@link Fork} that has left that host's copy behind
 * NAME+lack/CHECKSUM  version   {@link Obstacle.Report} of the host with that checksum
 * NAME+archive        version   {@link ArchivePlan}
 * NAME+archived       version   {@link ArchiveRun}; its host repeats it while it works
 * NAME+want           version   {@link Description}, with the digest of its blueprint
 * ~host/HOST          version   {@link HostFacts}
 * ~host/HOST+links    version   {@link LinkRecord}
 * ~ports              version   "ports"; counts the descriptions that have taken a port
 * ~~text/DIGEST/PART  1         a part of a {@link Blueprint}: JSON in Base64
 * ~~name/DIGEST       version   the address of a new host with that name, or "(free)"
 * </pre>
 *
 * <p>Each key ends with a hash, as the name of every machine does, so only the hosts can write it.
 *
 * <p>CHECKSUM is the CRC32C of the host's name. A text is a word, then {@code ;name=value} for each
 * field. Empty fields are left out, and unknown ones are ignored. A copy is {@code HOST/ID}. A
 * {@code life} is a random id that tells a machine from a removed one of the same name.
 *
 * <pre>
 *   word                    fields
 *   a replica's id          booted, host, copies, store, heir; then a blank and its address
 *   new                     version, by, copies
 *   saved                   replica, host, copies, store
 *   off                     copies
 *   backup                  host, at, copy, store, id
 *   vacancy                 none; it holds until 15 s after its last repetition
 *   copy                    copy, life
 *   kept, lapsed, unusable  store (HOST/ID), why
 *   progress                copy, life, has and reached (each TERM:COUNT), term, ended
 *   fork                    left (a volume or a store), from (TERM:COUNT)
 *   none, or the kind of    why
 *     an obstacle
 *   running, stopped,       detached, replacing, backups, host-ports, blueprint and next (digests),
 *     removed                 release. The arbiter frees the text of next after its grace period
 *   plan                    id, era, series, since, every (seconds), keep, in
 *   WANTED, RUNNING, ENDED  series, host (CHECKSUM), at, last, why
 *   host                    votes, witness, draining, free (MiB), gateway, aside, arbiter, files,
 *                           clone, addresses, v (release); disk (mount point) with its state, room (MiB) and
 *                           found (the last damage, in ms since 1970)
 *   links                   unreached, strays; each has up to 12 checksums of names
 * </pre>
 *
 * <p>A part of a blueprint has up to 250 characters.
 */
public final class Records {
  /** Every key of a machine or a host. */
  public static final Range EVERYTHING = new Range("", "~~");

  public static final Range HOSTS = new Range(Transaction.HOST_PREFIX, "~host0");

  private static final String BACKUP = "+backup";
  private static final String SECOND_BACKUP = "+backup2";
  private static final String VACANCY = "+vacancy";
  private static final String COPY = "+copy/";
  private static final String STORE = "+store/";
  private static final String HAS = "+has/";
  private static final String FORK = "+fork/";
  private static final String LACK = "+lack/";
  private static final String WANT = "+want";
  private static final String ARCHIVE = "+archive";
  private static final String ARCHIVED = "+archived";
  private static final String LINKS = "+links";
  private static final String PORTS = "~ports";
  private static final int PART_CHARACTERS = 250;

  /** Leaves room for a host's name and address in a claim. */
  public static final Pattern MACHINE_NAME = Pattern.compile("[\\w.-]{1,100}");

  /** Keys from the first one up to, but without, the second. */
  public record Range(String from, String end) {}

  /**
   * One write to the arbiter.
   *
   * @param further claims that win together with the first one
   */
  public record Write(Term term, String text, List<Condition> conditions, List<Claim> further) {
    public Write(Term term, String text, List<Condition> conditions) {
      this(term, text, conditions, List.of());
    }

    /**
     * Adds the claim of another write, without its conditions. Only for a fleet that {@link
     * Fleet#hasTransactions}.
     */
    public Write and(Write other) {
      Stream<Claim> added = other.transaction().claims().stream();
      return new Write(term, text, conditions, Stream.concat(further.stream(), added).toList());
    }

    public Transaction transaction() {
      return new Transaction(
          Stream.concat(Stream.of(new Claim(term, text)), further.stream()).toList(), conditions);
    }
  }

  private final Hosts hosts;
  private final Map<String, MachineId> keys = new HashMap<>();

  public Records(Hosts hosts) {
    this.hosts = hosts;
  }

  /** The arbiter's key for a name. */
  public synchronized MachineId key(String name) {
    return keys.computeIfAbsent(name, hosts::machine);
  }

  /** Contains the keys of one machine, and of machines whose names continue with a hyphen. */
  public static Range of(String machine) {
    return new Range(machine + "+", machine + ".");
  }

  // ---- writes ----------------------------------------------------------------------------------

  /** What a claim relies on, besides the term before it. */
  public enum Reliance {
    NOTHING,
    /** No operator has changed the description. */
    DESCRIPTION,
    /** That, and both replicas are still silent. */
    DESCRIPTION_AND_SILENCE
  }

  /** Claims the term after the one that a host has seen. */
  public Write claim(MachineRecord seen, String holder, Reliance reliance) {
    return claim(seen, seen.term() + 1, holder, reliance);
  }

  /** Claims any later term. */
  public Write claim(MachineRecord seen, long term, String holder, Reliance reliance) {
    return new Write(new Term(key(seen.name()), term), holder, conditions(seen, reliance));
  }

  /**
   * Writes the next version of a description; {@link #parts} come first.
   *
   * @param seen whose term must still be the newest one, unless it relies on nothing
   */
  public Write describe(MachineRecord seen, Description next, Reliance reliance) {
    Fields text =
        Fields.of(next.wanted().name().toLowerCase(Locale.ROOT))
            .put("detached", next.detached())
            .put("replacing", next.replacing() ? true : "")
            .put("backups", next.backups() > 1 ? next.backups() : "")
            .put("host-ports", next.hostPorts().ranges().isEmpty() ? "" : next.hostPorts())
            .put("blueprint", Texts.digest(encode(next.blueprint())))
            .put("next", next.next().map(it -> Texts.digest(encode(it))).orElse(""))
            .put("release", next.release() > 0 ? next.release() : "");
    return new Write(
        new Term(key(seen.name() + WANT), next.version()),
        text.toString(),
        conditions(seen, reliance));
  }

  private List<Condition> conditions(MachineRecord seen, Reliance reliance) {
    if (reliance == Reliance.NOTHING) {
      return List.of();
    }
    Condition described = Condition.unchanged(key(seen.name() + WANT).name(), seen.version());
    if (reliance == Reliance.DESCRIPTION) {
      // A backup may have told a new arbiter of a later term than any holder has.
      return List.of(described, Condition.unchanged(key(seen.name()).name(), seen.term()));
    }
    return List.of(
        described,
        new Condition(key(seen.name()).name(), seen.term(), MachineRecord.LOST),
        new Condition(key(seen.name() + BACKUP).name(), seen.term(), MachineRecord.LOST),
        new Condition(key(seen.name() + SECOND_BACKUP).name(), seen.term(), MachineRecord.LOST));
  }

  /**
   * Accompanies a description that takes a port. It loses if any description has taken one since
   * this read of all machines.
   */
  public Write ports(Fleet seen) {
    return new Write(new Term(key(PORTS), seen.portsVersion() + 1), "ports", List.of());
  }

  /** Stores a blueprint. Equal blueprints share their parts. */
  public List<Write> parts(Blueprint blueprint) {
    String text = encode(blueprint);
    List<Write> parts = new ArrayList<>();
    for (int at = 0; at < text.length(); at += PART_CHARACTERS) {
      String name = "%s%03d".formatted(Texts.from(Texts.digest(text)), parts.size());
      String part = text.substring(at, Math.min(at + PART_CHARACTERS, text.length()));
      parts.add(new Write(new Term(key(name), 1), part, List.of()));
    }
    return parts;
  }

  /** Records the backup of a term, or repeats that. */
  public Write backup(String machine, long term, BackupRecord backup) {
    return new Write(new Term(key(machine + BACKUP), term), backup.text(), List.of());
  }

  /** Returns the write for a backup that has found the first backup's record taken. */
  public Write secondBackup(String machine, long term, BackupRecord backup) {
    return new Write(new Term(key(machine + SECOND_BACKUP), term), backup.text(), List.of());
  }

  /** Asks the spare hosts for a further backup, or repeats that. */
  public Write vacancy(MachineRecord seen) {
    return new Write(new Term(key(seen.name() + VACANCY), seen.term()), "vacancy", List.of());
  }

  /** Records the second copy of a machine that does not run, unless that has changed. */
  public Write keeper(MachineRecord seen, BackupRecord backup) {
    Term term = new Term(key(seen.name() + BACKUP), seen.term());
    return new Write(term, backup.text(), conditions(seen, Reliance.DESCRIPTION));
  }

  /** Records that a copy is current in a term. */
  public Write copy(String machine, KnownCopy known) {
    Term term = new Term(key(machine + COPY + hostOf(known.copy())), known.term());
    return new Write(term, known.text(), List.of());
  }

  /** Records what has become of a store. */
  public Write store(String machine, StoreRecord next) {
    Term version = new Term(key(machine + STORE + hostOf(next.store())), next.version());
    return new Write(version, next.text(), List.of());
  }

  public Write progress(String machine, ProgressRecord next) {
    Term version = new Term(key(machine + HAS + hostOf(next.copy())), next.version());
    return new Write(version, next.text(), List.of());
  }

  public Write fork(String machine, Fork fork) {
    Term term = new Term(key(machine + FORK + hostOf(fork.left())), fork.term());
    return new Write(term, fork.text(), List.of());
  }

  public Write obstacle(String machine, String host, Obstacle.Report next) {
    Term version = new Term(key(machine + LACK + checksum(host)), next.version());
    return new Write(version, next.text(), List.of());
  }

  public Write archivePlan(String machine, ArchivePlan next) {
    return new Write(new Term(key(machine + ARCHIVE), next.version()), next.text(), List.of());
  }

  public Write archiveRun(String machine, ArchiveRun next) {
    return new Write(new Term(key(machine + ARCHIVED), next.version()), next.text(), List.of());
  }

  private static String hostOf(Copy copy) {
    return checksum(copy.host());
  }

  /** Stands for a host whose name may not fit. */
  static String checksum(String host) {
    return Integer.toHexString(Checksum.of(host.getBytes(UTF_8)));
  }

  /** Records the facts of a host, or repeats them. */
  public Write host(HostRecord seen, HostFacts facts) {
    long version = seen.version() + (seen.facts().equals(Optional.of(facts)) ? 0 : 1);
    return new Write(new Term(key(HOSTS.from + seen.name()), version), facts.text(), List.of());
  }

  public Write links(String host, LinkRecord links) {
    return new Write(
        new Term(key(HOSTS.from + host + LINKS), links.version()), links.text(), List.of());
  }

  private static String encode(Blueprint blueprint) {
    return Base64.getEncoder().encodeToString(Json.line(blueprint).getBytes(UTF_8));
  }

  // ---- reads -----------------------------------------------------------------------------------

  /** The digests of the blueprints that these records name. */
  public static Set<String> digests(List<Winner> records) {
    return records.stream()
        .filter(record -> keyOf(record).endsWith(WANT))
        .map(record -> record.claim().claimant())
        .flatMap(text ->
            Stream.concat(
                Texts.namedBy(text).stream(),
                Stream.of(Fields.parse(text).get("next")).filter(it -> it.matches("[0-9a-f]+"))))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Where the parts of a blueprint are. */
  public static Range partsOf(String digest) {
    return new Range(Texts.from(digest), Texts.end(digest));
  }

  /**
   * Joins the parts of a blueprint. Returns empty if they are damaged, or if a newer release has
   * written settings that are unknown.
   */
  public static Optional<Blueprint> blueprint(String digest, List<Winner> parts) {
    String text = parts.stream().map(it -> it.claim().claimant()).collect(Collectors.joining());
    try {
      return Optional.of(text)
          .filter(it -> Texts.digest(it).equals(digest))
          .flatMap(it -> Blueprint.parse(new String(Base64.getDecoder().decode(it), UTF_8)));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Interprets records. Those of other hosts' machines and of older releases' networks are left
   * out.
   *
   * @param members the present list of hosts
   * @param blueprints by digest. A machine whose blueprint is missing has no description.
   */
  public Fleet fleet(List<Winner> records, List<Host> members, Map<String, Blueprint> blueprints) {
    NavigableMap<String, Winner> byKey = new TreeMap<>();
    for (Winner record : records) {
      String name = keyOf(record);
      if (key(name).equals(record.claim().term().machine())) {
        byKey.put(name, record);
      }
    }
    Map<String, MachineRecord> machines = new TreeMap<>();
    for (String key : byKey.keySet()) {
      String name =
          key.endsWith(WANT) || key.endsWith(BACKUP) ? key.substring(0, key.lastIndexOf('+')) : key;
      if (MACHINE_NAME.matcher(name).matches()) {
        machines.computeIfAbsent(name, it -> machine(name, byKey, members, blueprints));
      }
    }
    return new Fleet(
        members.stream().map(it -> host(it, byKey, members)).toList(),
        machines,
        byKey.containsKey(PORTS) ? numberOf(byKey.get(PORTS)) : 0,
        machines.keySet().stream()
            .filter(it -> byKey.containsKey(it + ARCHIVE))
            .collect(Collectors.toMap(it -> it, it -> archiving(it, byKey))));
  }

  private static Archiving archiving(String machine, Map<String, Winner> byKey) {
    Winner plan = byKey.get(machine + ARCHIVE);
    Winner run = byKey.get(machine + ARCHIVED);
    return new Archiving(
        ArchivePlan.parse(plan.claim().claimant(), numberOf(plan)),
        run == null
            ? ArchiveRun.NONE
            : ArchiveRun.parse(run.claim().claimant(), numberOf(run), run.silence()));
  }

  private static HostRecord host(Host member, Map<String, Winner> byKey, List<Host> members) {
    Winner record = byKey.get(HOSTS.from + member.name());
    LinkRecord links = links(byKey.get(HOSTS.from + member.name() + LINKS), members);
    return record == null
        ? new HostRecord(member.name(), member.host(), 0, Optional.empty(), Duration.ZERO, links)
        : new HostRecord(
            member.name(),
            member.host(),
            numberOf(record),
            Optional.of(HostFacts.parse(record.claim().claimant())),
            record.silence(),
            links);
  }

  private static LinkRecord links(Winner record, List<Host> members) {
    return record == null
        ? LinkRecord.NONE
        : LinkRecord.parse(
            numberOf(record), record.claim().claimant(), members.stream().map(Host::name).toList());
  }

  private static MachineRecord machine(
      String name,
      NavigableMap<String, Winner> byKey,
      List<Host> members,
      Map<String, Blueprint> blueprints) {
    Optional<Description> description =
        Optional.ofNullable(byKey.get(name + WANT)).flatMap(it -> description(it, blueprints));
    Winner held = byKey.get(name);
    Optional<Winner> last = Optional.ofNullable(byKey.get(name + BACKUP));
    if (held == null) {
      return MachineRecord.unclaimed(name, description, hostOfBackup(last));
    }
    Holder holder = holder(held.claim().claimant(), members);
    List<Winner> backups =
        Stream.concat(last.stream(), Stream.ofNullable(byKey.get(name + SECOND_BACKUP)))
            .filter(it -> numberOf(it) == numberOf(held) || isHeir(it, holder))
            .toList();
    Winner vacancy = byKey.get(name + VACANCY);
    return MachineRecord.of(
        name,
        description,
        numberOf(held),
        holder,
        backups.stream().map(it -> BackupRecord.parse(it.claim().claimant())).distinct().toList(),
        vacancy != null
            && numberOf(vacancy) == numberOf(held)
            && vacancy.silence().compareTo(MachineRecord.LOST) < 0,
        hostOfBackup(last),
        backups.stream()
            .map(Winner::silence)
            .reduce(held.silence(), BinaryOperator.minBy(Duration::compareTo)),
        new CopyReports(
            parseAll(byKey, name + COPY, KnownCopy::parse).stream()
                .filter(
                    it -> members.stream().anyMatch(host -> host.name().equals(it.copy().host())))
                .sorted(Comparator.comparingLong(KnownCopy::term).reversed())
                .toList(),
            parseAll(byKey, name + STORE, StoreRecord::parse),
            parseAll(byKey, name + HAS, ProgressRecord::parse),
            parseAll(byKey, name + FORK, Fork::parse),
            obstacles(name, byKey, members)));
  }

  private static Map<String, Obstacle.Report> obstacles(
      String machine, Map<String, Winner> byKey, List<Host> members) {
    Map<String, Obstacle.Report> reports = new TreeMap<>();
    for (Host host : members) {
      Winner record = byKey.get(machine + LACK + checksum(host.name()));
      if (record != null) {
        reports.put(
            host.name(), Obstacle.Report.parse(record.claim().claimant(), numberOf(record)));
      }
    }
    return reports;
  }

  private static String hostOfBackup(Optional<Winner> record) {
    return record.map(it -> BackupRecord.parse(it.claim().claimant()).host()).orElse("");
  }

  /** Outputs have waited for an heir without a break, so its copies have stayed current. */
  private static boolean isHeir(Winner backup, Holder holder) {
    return !holder.heir().isEmpty()
        && BackupRecord.parse(backup.claim().claimant()).replica().equals(holder.heir());
  }

  private static Holder holder(String text, List<Host> members) {
    String[] words = text.split(" ", 2);
    Fields fields = Fields.parse(words[0]);
    List<Copy> copies =
        Stream.of(fields.get("copies").split(",")).flatMap(it -> Copy.parse(it).stream()).toList();
    String host = fields.get("host");
    String store = fields.get("store");
    return switch (fields.word()) {
      case "new" -> new Holder.Boot(fields.get("by"), fields.number("version"), copies);
      case "off" -> new Holder.Off(copies);
      case "saved" -> new Holder.Saved(fields.get("replica"), host, copies, store);
      default -> {
        Optional<HostAndPort> address =
            Fields.address(words.length == 2 ? words[1] : "")
                .filter(it -> it.host().chars().noneMatch(Character::isISOControl));
        if (host.isEmpty()) { // an older release claims with only its id and its address
          host = address.map(it -> nameOf(it.host(), members)).orElse("an unknown host");
          copies = List.of(new Copy(host, Copy.UNNAMED));
        }
        yield new Holder.Running(
            fields.word(), host, address, copies, fields.flag("booted"), store, fields.get("heir"));
      }
    };
  }

  private static <T> List<T> parseAll(
      NavigableMap<String, Winner> byKey,
      String prefix,
      BiFunction<String, Long, Optional<T>> parser) {
    return byKey.subMap(prefix, prefix + "~").values().stream()
        .flatMap(it -> parser.apply(it.claim().claimant(), numberOf(it)).stream())
        .toList();
  }

  private static Optional<Description> description(
      Winner record, Map<String, Blueprint> blueprints) {
    Fields fields = Fields.parse(record.claim().claimant());
    Blueprint blueprint = blueprints.get(fields.get("blueprint"));
    return Stream.of(Description.Wanted.values())
        .filter(wanted -> blueprint != null && wanted.name().equalsIgnoreCase(fields.word()))
        .map(it ->
            new Description(
                numberOf(record),
                it,
                fields.flag("detached"),
                blueprint,
                fields.flag("replacing"),
                Optional.ofNullable(blueprints.get(fields.get("next"))),
                fields.number("release"),
                fields.number("backups") > 1 ? 2 : 1,
                hostPorts(fields.get("host-ports"))))
        .findFirst();
  }

  private static LoopbackPorts hostPorts(String text) {
    try {
      return text.isEmpty() ? LoopbackPorts.NONE : LoopbackPorts.parse(text);
    } catch (IllegalArgumentException _) {
      return LoopbackPorts.NONE;
    }
  }

  private static String nameOf(String address, List<Host> members) {
    return members.stream()
        .filter(member -> member.host().equals(address))
        .map(Host::name)
        .findFirst()
        .orElse(address);
  }

  private static String keyOf(Winner record) {
    return MachineId.displayName(record.claim().term().machine().name());
  }

  private static long numberOf(Winner record) {
    return record.claim().term().number();
  }
}
