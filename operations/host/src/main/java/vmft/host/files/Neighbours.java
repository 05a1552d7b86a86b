package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.channel.netty.RepeatedInquiry;
import vmft.control.Registry;
import vmft.control.ReplicaRequest;
import vmft.core.ByteRange;
import vmft.core.Program;
import vmft.host.records.Copy;
import vmft.host.records.Finding;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.volume.DamageLog;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
import vmft.tls.Hosts;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;
import vmft.volume.Layout;

/**
 * Asks hosts about their files; {@link CopyServer} answers. The hosts of one computer have no such
 * server, so this process answers in their place.
 *
 * @param fleet as it was a moment ago; it may block
 */
public record Neighbours(Hosts hosts, TlsSettings tls, Supplier<Fleet> fleet) {
  /** A host that is up answers in milliseconds, and the guest waits. */
  private static final Duration REPAIR = Duration.ofSeconds(2);

  /**
   * The time after which a repair asks no further host. A request that takes 10 s makes a disk
   * sick.
   */
  private static final long REPAIR_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** A backup that lags gets so long to write the block. */
  private static final long LAG_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  /**
   * Returns neighbours that read the arbiter themselves when needed, for a process that seldom
   * reads it.
   *
   * @param known serves if the arbiter does not answer
   */
  public static Neighbours following(Registry registry, Fleet known) {
    return new Neighbours(
        registry.hosts(),
        registry.tls(),
        new Supplier<>() {
          private Fleet last = known;
          private long readAt = System.nanoTime() - REPAIR.toNanos();

          @Override
          public synchronized Fleet get() {
            if (System.nanoTime() - readAt >= REPAIR.toNanos()) {
              try {
                last = registry.read(REPAIR.dividedBy(2));
              } catch (IOException e) {
                // the hosts seldom change their addresses
              }
              readAt = System.nanoTime();
            }
            return last;
          }
        });
  }

  /** A copy of a machine's volume on this host, which the other hosts help to repair. */
  public VolumeFiles volume(String machine, Path image) {
    return new VolumeFiles(
        image, (range, taker) -> offer(machine, range, taker), log().of(machine));
  }

  DamageLog log() {
    return new DamageLog(MachineFolder.ofHost(hosts));
  }

  /**
   * @param patience for the connection, and for the answer
   * @throws IOException with one line if there is none
   */
  public byte[] ask(String host, String machine, VolumeQuestion question, Duration patience)
      throws IOException {
    return ask(
        host, machine + " " + question.toRequest().toOrder(hosts.machine(machine)), patience);
  }

  /** The latest findings of a host, oldest first. */
  public List<Finding> findings(String host) throws IOException {
    return DamageLog.parse(new String(ask(host, CopyServer.FINDINGS, REPAIR), UTF_8));
  }

  /** What another host has kept of a machine's console; see {@link ConsoleRooms#answer}. */
  public byte[] consoleRecords(String host, String machine, String page) throws IOException {
    return ask(host, machine, new ReplicaRequest(ReplicaRequest.Kind.LOGS, page));
  }

  /** Returns the file with a host's {@link vmft.host.archive.ArchiveSettings}. */
  public byte[] archiveSettings(String host, String machine) throws IOException {
    return ask(host, machine, new ReplicaRequest(ReplicaRequest.Kind.ARCHIVE, "-"));
  }

  private byte[] ask(String host, String machine, ReplicaRequest request) throws IOException {
    return ask(host, machine + " " + request.toOrder(hosts.machine(machine)), REPAIR);
  }

  private byte[] ask(String host, String subject, Duration patience) throws IOException {
    if (hosts.localFolder().isPresent()) {
      Hosts theirs =
          Hosts.read(hosts.localFolder().get().resolveSibling(host))
              .orElseThrow(() -> new IOException("there is no host " + host));
      try (InputStream answer = new CopyServer(new Neighbours(theirs, tls, fleet)).to(subject)) {
        return answer.readAllBytes();
      }
    }
    HostAndPort at =
        filesAt(host)
            .orElseThrow(
                () -> new IOException(Program.named("./vmft host does not run on ") + host));
    try {
      return RepeatedInquiry.askBytes(
          at, tls, subject, REPAIR, patience, VolumeQuestion.MAX_ANSWER_BYTES);
    } catch (TlsException e) { // the operator may be copying the certificate
      throw new IOException(e.getMessage(), e);
    }
  }

  Optional<HostAndPort> filesAt(String host) {
    return fleet.get().host(host).flatMap(HostRecord::filesAt);
  }

  /** All but this one, those with a current copy first. */
  List<String> others(String machine) {
    List<String> current = holdersOf(machine);
    Stream<String> all =
        hosts.localFolder().isPresent()
            ? hosts.members().stream().map(Hosts.Host::name)
            : fleet.get().hosts().stream().map(HostRecord::name);
    return all.filter(it -> !it.equals(hosts.self()))
        .sorted(Comparator.comparing(it -> !current.contains(it)))
        .toList();
  }

  private List<String> holdersOf(String machine) {
    return fleet.get().machine(machine).currentCopies().stream()
        .map(Copy::host)
        .filter(it -> !it.equals(hosts.self()))
        .toList();
  }

  /** See {@link vmft.volume.OtherCopies#offer}. */
  private boolean offer(String machine, ByteRange range, Predicate<byte[]> taker) {
    long end = System.nanoTime() + REPAIR_NANOS;
    List<String> current = holdersOf(machine);
    List<String> turns = new ArrayList<>(others(machine));
    int firstRound = turns.size();
    List<String> unheard = new ArrayList<>(current);
    for (int turn = 0; turn < turns.size() && System.nanoTime() < end; turn++) {
      String host = turns.get(turn);
      LockSupport.parkNanos(turn == firstRound ? LAG_NANOS : 0);
      try {
        VolumeQuestion question = VolumeQuestion.of(VolumeQuestion.Kind.BLOCKS, range.offset());
        if (takesOne(ask(host, machine, question, REPAIR), taker)) {
          return true;
        }
        if (unheard.remove(host)) {
          turns.add(host);
        }
      } catch (IOException e) {
        // it is down, or has an older release
      }
    }
    return unheard.isEmpty();
  }

  private static boolean takesOne(byte[] copies, Predicate<byte[]> taker) {
    for (int at = 0; at < copies.length; at += Layout.REGION_BYTES) {
      if (taker.test(Arrays.copyOfRange(copies, at, at + Layout.REGION_BYTES))) {
        return true;
      }
    }
    return false;
  }
}
