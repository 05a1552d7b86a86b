package vmft.tas.raft;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import vmft.core.Checksum;
import vmft.core.DurableFile;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.log.Invariants;
import vmft.tas.Condition;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.Texts;
import vmft.tas.Transaction;
import vmft.tas.raft.Command.MalformedCommandException;

/**
 * Who won which term: the state the group replicates. Only the newest term of each machine is kept.
 * A claim for an older one loses, because its winner has long heard of its success. Machines are
 * never forgotten; only {@link Texts} are. Thread-safe.
 *
 * <p>A snapshot file holds the winning claims, so that loading it means claiming again. Big-endian:
 *
 * <pre>
 * magic u32 = "VFLG" | version u16 = 1 | count u32 | count × (length u16 | claim) | CRC32C u32
 * </pre>
 */
public final class TermTable {
  private static final int MAGIC = 0x56464c47;
  private static final short VERSION = 1;
  private static final int SNAPSHOT_HEADER_BYTES = Integer.BYTES + Short.BYTES + Integer.BYTES;

  /**
   * The most machines in the table. Each takes at most 550 bytes, and a position among them fits
   * into 16 bits.
   */
  static final int MAX_MACHINES = 50_000;

  /** The newest won claim of each machine. Sorted, so that equal tables have equal snapshots. */
  private final NavigableMap<String, Claim> winners = new TreeMap<>();

  /** Each replica has its own times and revisions. */
  private final Map<String, Stamp> stamps = new HashMap<>();

  /** Counts the changes of the stamps. */
  private long revision;

  /** Names this count of revisions. A {@link Mirror} cannot follow a deletion, so that ends it. */
  private long id = ThreadLocalRandom.current().nextLong();

  /** Texts that this replica, as the leader, has proposed to free. */
  private final Set<String> condemned = new TreeSet<>();

  private final LongSupplier clock;

  /**
   * @param won the revision at which the claim has won
   * @param heard the revision at which it was last made or repeated
   * @param nanos the monotonic time of that
   */
  private record Stamp(long won, long heard, long nanos) {}

  /**
   * @param clock monotonic nanoseconds; does not influence who wins
   */
  public TermTable(LongSupplier clock) {
    this.clock = clock;
  }

  TermTable() {
    this(System::nanoTime);
  }

  /**
   * The first claimant wins; it also wins every retry.
   *
   * @return {@code UNKNOWN} if the table is full. Then the machine stays as it is, which is safe.
   */
  public synchronized Verdict claim(Term term, String claimant) {
    Claim newest = winners.get(term.machine().name());
    if (newest == null && winners.size() == MAX_MACHINES) {
      return Verdict.UNKNOWN;
    }
    if (newest == null || newest.term().number() < term.number()) {
      if (newest != null) { // a reader of the replaced claim may still ask for its text
        Texts.namedBy(newest.claimant()).ifPresent(this::touchText);
      }
      newest = new Claim(term, claimant);
      winners.put(term.machine().name(), newest);
      stamps.remove(term.machine().name());
    }
    if (!newest.equals(new Claim(term, claimant))) {
      return Verdict.LOST;
    }
    touch(term.machine().name());
    checkInvariants();
    return Verdict.WON;
  }

  private void checkInvariants() {
    Invariants.checkAtMost(winners.size(), MAX_MACHINES, "the table has its limit");
    Invariants.check(
        stamps.size() == winners.size(),
        "each winner has a stamp: stamps=%s winners=%s",
        stamps.size(),
        winners.size());
  }

  synchronized boolean hasWon(Claim claim) {
    return claim.equals(winners.get(claim.term().machine().name()));
  }

  /** Ends the silence of a machine's winner, if it has one. */
  synchronized void touch(String machine) {
    if (winners.containsKey(machine)) {
      Stamp before = stamps.get(machine);
      revision++;
      stamps.put(
          machine, new Stamp(before == null ? revision : before.won, revision, clock.getAsLong()));
    }
  }

  synchronized void touchAll() {
    winners.keySet().forEach(this::touch);
  }

  /** Whether a {@link Mirror} lacks a claim. Repetitions do not count. */
  synchronized boolean hasChanged(Mirror.Question question) {
    return question.table() != id
        || winners.subMap(question.from(), question.end()).keySet().stream()
            .anyMatch(name -> stamps.get(name).won > question.claimsSince());
  }

  /** The answer to a {@link Mirror}. */
  synchronized byte[] changes(Mirror.Question question) {
    Mirror.Question asked = question.in(id);
    List<String> changed = new ArrayList<>();
    List<Mirror.Repetition> repeated = new ArrayList<>();
    int size = 0;
    for (String name : winners.subMap(asked.from(), asked.end()).keySet()) {
      Stamp stamp = stamps.get(name);
      if (stamp.won > asked.claimsSince()) {
        changed.add(name);
      } else if (stamp.heard > asked.timesSince()) {
        repeated.add(new Mirror.Repetition(size, stamp.nanos));
      }
      size++;
    }
    changed.sort(Comparator.comparingLong(name -> stamps.get(name).won));
    List<Mirror.Heard> first =
        changed.stream()
            .limit(Mirror.MAX_CLAIMS)
            .map(name -> new Mirror.Heard(winners.get(name), stamps.get(name).nanos))
            .toList();
    long now = clock.getAsLong();
    return changed.size() > Mirror.MAX_CLAIMS
        ? Mirror.partOfAnswer(id, stamps.get(changed.get(Mirror.MAX_CLAIMS - 1)).won, now, first)
        : Mirror.wholeAnswer(Mirror.partOfAnswer(id, revision, now, first), size, repeated);
  }

  /**
   * The leader's step: returns the log entry for a request, or empty if the request loses. Each
   * server measures silence with its own clock, so only the leader checks that. All servers check
   * the terms again when they {@link #apply} the entry.
   *
   * <p>While a member runs release 1.3, the entry is a plain claim, and several claims lose. So an
   * entry that is still on its way into the log can overtake the leader's check.
   *
   * @param members the names of the hosts that receive the log
   */
  public synchronized Optional<Transaction> admit(Transaction request, Collection<String> members) {
    Transaction plain = Transaction.of(request.first());
    if (request.isPlain() || isDecided(request.first())) {
      return Optional.of(plain);
    }
    if (!request.conditions().stream().allMatch(it -> isUnchanged(it) && isSilent(it))) {
      return Optional.empty();
    }
    return members.stream().anyMatch(this::skipsTransactions)
        ? Optional.of(plain).filter(it -> request.claims().size() == 1)
        : Optional.of(request);
  }

  private boolean skipsTransactions(String host) {
    String key = Transaction.HOST_PREFIX + host;
    return winners.subMap(key, key + ".").values().stream()
        .filter(it -> MachineId.displayName(it.term().machine().name()).equals(key))
        .anyMatch(it -> !it.claimant().contains(";" + Transaction.RELEASE_FIELD + "="));
  }

  /**
   * Applies a log entry. The result depends only on the log.
   *
   * @param onWon receives each claim that wins for the first time, after all have been made
   * @return as {@link #claim}
   */
  public Verdict apply(Transaction entry, Consumer<Claim> onWon) {
    synchronized (this) {
      if (isDecided(entry.first())) {
        return claim(entry.first().term(), entry.first().claimant());
      }
      if (entry.claims().stream().anyMatch(this::isDecided)
          || !entry.conditions().stream().allMatch(this::isUnchanged)) {
        return Verdict.LOST;
      }
      long added =
          entry.claims().stream().filter(it -> newestTerm(it.term().machine().name()) == 0).count();
      if (winners.size() + added > MAX_MACHINES) {
        return Verdict.UNKNOWN;
      }
      entry.claims().forEach(it -> claim(it.term(), it.claimant()));
      Invariants.check(
          entry.claims().stream().allMatch(this::isDecided),
          "all of an entry or nothing: entry=%s",
          entry);
    }
    entry.claims().forEach(onWon);
    return Verdict.WON;
  }

  /** Whether a claim's term has a winner, so that the claim is a retry or loses. */
  private boolean isDecided(Claim claim) {
    return newestTerm(claim.term().machine().name()) >= claim.term().number();
  }

  /**
   * Whether a claim may enter the log as far as its text is concerned. A late claim must not name a
   * text that has been freed since its writer stored it. The writer loses, and stores it again.
   */
  synchronized boolean admitsText(Claim claim) {
    String digest = Texts.namedBy(claim.claimant()).orElse(null);
    if (digest == null || isDecided(claim)) {
      return true;
    }
    touchText(digest);
    String text =
        parts(digest).values().stream().map(Claim::claimant).collect(Collectors.joining());
    return !condemned.contains(digest) && Texts.digest(text).equals(digest);
  }

  /**
   * The digests of the texts that can be freed.
   *
   * @param grace for so long, no claim has named them and none has stored a part. This leaves a
   *     writer time to name its text, and a reader time to fetch it.
   */
  synchronized Set<String> unusedTexts(Duration grace) {
    Set<String> unused = new TreeSet<>();
    Set<String> used = namedTexts();
    long now = clock.getAsLong();
    for (String key : winners.tailMap(Texts.PREFIX).keySet()) {
      Texts.ofPart(key)
          .ifPresent((now - stamps.get(key).nanos < grace.toNanos() ? used : unused)::add);
    }
    unused.removeAll(used);
    unused.addAll(condemned);
    return unused;
  }

  /** The leader's entry that frees some unused texts. Until it is applied, no claim names them. */
  synchronized Command.Free condemn(Duration grace) {
    List<String> digests = unusedTexts(grace).stream().limit(Command.Free.MAX).toList();
    condemned.addAll(digests);
    return new Command.Free(digests);
  }

  /** A new leader has applied every entry of earlier ones that will ever be applied. */
  synchronized void onNewLeader() {
    condemned.clear();
  }

  /** Applies a {@link Command.Free}. The result depends only on the log. */
  synchronized void free(List<String> digests) {
    Set<String> named = namedTexts();
    for (String digest : digests) {
      condemned.remove(digest);
      if (!named.contains(digest)) {
        parts(digest).keySet().forEach(stamps::remove);
        parts(digest).clear();
        id = ThreadLocalRandom.current().nextLong();
      }
    }
    checkInvariants();
  }

  private Set<String> namedTexts() {
    Set<String> named = new HashSet<>();
    winners.values().forEach(claim -> Texts.namedBy(claim.claimant()).ifPresent(named::add));
    return named;
  }

  private Map<String, Claim> parts(String digest) {
    return winners.subMap(Texts.from(digest), Texts.end(digest));
  }

  private void touchText(String digest) {
    parts(digest).keySet().forEach(this::touch);
  }

  private boolean isUnchanged(Condition condition) {
    return newestTerm(condition.machine()) <= Math.max(0, condition.term());
  }

  private boolean isSilent(Condition condition) {
    Claim newest = winners.get(condition.machine());
    return newest == null
        || newest.term().number() < condition.term()
        || silenceSeconds(newest) >= condition.silence().toSeconds();
  }

  private long newestTerm(String machine) {
    Claim newest = winners.get(machine);
    return newest == null ? 0 : newest.term().number();
  }

  /** The winners of all machines whose names lie in a range, sorted by name. */
  public synchronized List<Winner> winners(String from, String end) {
    return winners.subMap(from, end).values().stream()
        .map(claim -> new Winner(claim, Duration.ofSeconds(silenceSeconds(claim))))
        .toList();
  }

  /** The records of hosts and texts begin with a tilde, which no name of a machine does. */
  static boolean isMachine(String name) {
    return !name.startsWith("~");
  }

  synchronized boolean hasMachines() {
    return winners.keySet().stream().anyMatch(TermTable::isMachine);
  }

  synchronized List<Claim> wonClaims() {
    return List.copyOf(winners.values());
  }

  private int silenceSeconds(Claim claim) {
    long nanos = clock.getAsLong() - stamps.get(claim.term().machine().name()).nanos;
    return (int) Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toSeconds(nanos));
  }

  /** Writes a snapshot. */
  void save(Path file) throws IOException {
    DurableFile.replace(file, encode());
  }

  /**
   * Loads a snapshot. A damaged one is an error, since an incomplete table would forget winners.
   */
  static TermTable load(Path file) throws IOException {
    try {
      return decode(ByteBuffer.wrap(Files.readAllBytes(file)));
    } catch (MalformedCommandException e) {
      throw new IOException("snapshot " + file + " is damaged: " + e.getMessage());
    }
  }

  synchronized byte[] encode() {
    byte[] claims = encode(wonClaims());
    ByteBuffer out =
        ByteBuffer.allocate(SNAPSHOT_HEADER_BYTES + claims.length + Integer.BYTES)
            .putInt(MAGIC)
            .putShort(VERSION)
            .putInt(winners.size())
            .put(claims);
    return out.putInt(Checksum.of(out.duplicate().flip())).array();
  }

  static byte[] encode(List<Claim> claims) {
    List<byte[]> encoded = claims.stream().map(claim -> new Command.Set(claim).encode()).toList();
    ByteBuffer out =
        ByteBuffer.allocate(encoded.stream().mapToInt(it -> Short.BYTES + it.length).sum());
    encoded.forEach(claim -> out.putShort((short) claim.length).put(claim));
    return out.array();
  }

  static TermTable decode(ByteBuffer in) throws MalformedCommandException {
    int contentBytes = in.limit() - Integer.BYTES;
    if (contentBytes < SNAPSHOT_HEADER_BYTES
        || in.getInt(contentBytes) != Checksum.of(in.slice(0, contentBytes))) {
      throw new MalformedCommandException("wrong CRC32C");
    }
    int magic = in.getInt();
    short version = in.getShort();
    if (magic != MAGIC || version != VERSION) {
      throw new MalformedCommandException(
          String.format("expected magic VFLG and version 1, found %x and %d", magic, version));
    }
    TermTable table = new TermTable();
    for (int left = in.getInt(); left > 0; left--) {
      Claim claim = decodeClaim(in);
      table.claim(claim.term(), claim.claimant());
    }
    return table;
  }

  static Claim decodeClaim(ByteBuffer in) throws MalformedCommandException {
    try {
      byte[] encoded = new byte[Short.toUnsignedInt(in.getShort())];
      in.get(encoded);
      if (Command.decode(encoded) instanceof Command.Set won) {
        return won.claim();
      }
      throw new MalformedCommandException("expected a claim, found another command");
    } catch (BufferUnderflowException e) {
      throw new MalformedCommandException("fewer claims than announced");
    }
  }
}
