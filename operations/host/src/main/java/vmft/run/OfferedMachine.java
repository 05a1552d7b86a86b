package vmft.run;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.channel.netty.Inquiry;
import vmft.channel.netty.RepeatedInquiry;
import vmft.control.ReplicaReport;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.device.disk.RemoteDisk;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.nbd.NbdUri;
import vmft.playback.TracedMachine;
import vmft.run.MachineOffer.Services;
import vmft.setup.Engine;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;
import vmft.trace.TraceHeader;

/**
 * A machine that another replica runs. This host gets all that it needs to protect it.
 *
 * @param files on this host
 * @param ownDisk this host's separate disk; null if the machine has none
 */
public record OfferedMachine(
    HostAndPort live,
    TlsSettings tls,
    MachineOffer offer,
    GuestFiles files,
    RemoteDiskArgument ownDisk) {
  /** The question to which a replica answers with its {@link ReplicaReport}. */
  static final String STATUS = "status";

  /**
   * The question for a {@link ReplicaReport} as a long poll: a protected replica answers when it
   * loses protection, or after {@link #WATCH}.
   */
  static final String CHANGE = "change";

  static final Duration WATCH = Duration.ofSeconds(1);

  /**
   * Asks a live replica for its machine, and copies those files of the guest that this host lacks.
   *
   * @param patience how long to retry the connection
   * @throws IOException with one line if that fails
   */
  public static OfferedMachine fetch(HostAndPort live, TlsSettings tls, Duration patience)
      throws IOException {
    return fetch(live, tls, patience, null);
  }

  /**
   * @param folder gets a copy of every file; null to use the cache, and files where they are
   */
  public static OfferedMachine fetch(
      HostAndPort live, TlsSettings tls, Duration patience, Path folder) throws IOException {
    return of(
        MachineOffer.ask(live, tls, patience),
        live,
        tls,
        folder,
        (file, copy) ->
            Inquiry.ask(
                live, tls, file.sha256(), patience, MachineOffer.SILENCE, file.maxBytes(), copy));
  }

  /**
   * A machine whose files are in a folder, or can be copied there from elsewhere on this host.
   *
   * @throws IOException with one line if files of its guest are gone
   */
  public static OfferedMachine inFolder(MachineOffer offer, Path folder, TlsSettings tls)
      throws IOException {
    return of(
        offer,
        new HostAndPort("localhost", 0),
        tls,
        folder,
        (file, copy) -> {
          throw new IOException(
              "this host no longer has %s, which the machine needs".formatted(file.path()));
        });
  }

  /** Writes the content of a file that this host lacks. */
  @FunctionalInterface
  private interface Source {
    void write(GuestFile file, OutputStream copy) throws IOException;
  }

  private static OfferedMachine of(
      MachineOffer offer, HostAndPort live, TlsSettings tls, Path folder, Source source)
      throws IOException {
    Map<Path, Path> copies = folder == null ? cached(offer, source) : kept(offer, folder, source);
    return new OfferedMachine(live, tls, offer, offer.files().map(copies::get), null);
  }

  /** Files elsewhere change when a guest is built again, and vanish with a release. */
  private static Map<Path, Path> kept(MachineOffer offer, Path folder, Source source)
      throws IOException {
    GuestCache shelf = new GuestCache(folder, Long.MAX_VALUE);
    Map<Path, Path> copies = new HashMap<>();
    for (GuestFile file : offer.contents()) {
      Path usual = GuestCache.ofUser(System.getenv()).folder().resolve(file.sha256());
      Optional<Path> local =
          Stream.of(Stream.of(folder.resolve(file.sha256())), file.likelyPlaces(), Stream.of(usual))
              .flatMap(places -> places)
              .filter(file::equalsContentOf)
              .findFirst();
      copies.put(
          file.path(),
          local.isPresent()
              ? shelf.add(file, local.get())
              : shelf.get(file, copy -> source.write(file, copy)));
    }
    return copies;
  }

  private static Map<Path, Path> cached(MachineOffer offer, Source source) throws IOException {
    GuestCache cache = GuestCache.ofUser(System.getenv());
    Map<Path, Path> copies = new HashMap<>();
    for (GuestFile file : offer.contents()) {
      Optional<Path> local = file.likelyPlaces().filter(file::equalsContentOf).findFirst();
      copies.put(
          file.path(),
          local.isPresent()
              ? local.get().toAbsolutePath()
              : cache.get(file, copy -> source.write(file, copy)));
    }
    cache.prune(new HashSet<>(copies.values()));
    return copies;
  }

  /**
   * Returns this machine for a host with a separate disk.
   *
   * @param disk as in {@code --disk}
   * @throws IllegalArgumentException with one line if that is no remote disk
   */
  public OfferedMachine withDisk(String disk) {
    return new OfferedMachine(live, tls, offer, files, RemoteDiskArgument.parse(disk));
  }

  /**
   * Asks a replica for its status.
   *
   * @param patience see {@link RepeatedInquiry#ask}
   * @throws IOException with one line if it does not answer
   */
  public static ReplicaReport status(HostAndPort replica, TlsSettings tls, Duration patience)
      throws IOException {
    return report(replica, RepeatedInquiry.ask(replica, tls, STATUS, patience));
  }

  /**
   * Asks a replica for its status after {@link #WATCH}.
   *
   * @return empty as soon as it has no backup or fails, and if its release lacks this question
   */
  public static Optional<ReplicaReport> watchProtected(HostAndPort replica, TlsSettings tls) {
    Duration silence = WATCH.plus(WATCH.dividedBy(2));
    try {
      String answer = Inquiry.ask(replica, tls, CHANGE, WATCH.dividedBy(4), silence);
      return Optional.of(report(replica, answer)).filter(it -> it.status().isProtected());
    } catch (IOException | TlsException e) { // the operator may be copying the certificate
      return Optional.empty();
    }
  }

  static ReplicaReport report(HostAndPort replica, String answer) throws IOException {
    return Json.read(answer, ReplicaReport.class)
        .filter(it -> it.machine() != null && it.address() != null)
        .filter(it -> it.status() != null && it.status().state() != null)
        .filter(it -> MachineOffer.isPrintable(answer))
        .orElseThrow(() -> new IOException("the replica at " + replica + " sent no valid status"));
  }

  /**
   * Creates the machine and opens its disk.
   *
   * @param given names the network to use instead of the machine's own, if any
   */
  public PreparedMachine prepare(Services given) {
    if (offer.services().published()) {
      throw VmftException.badInput(
          Program.named(
              "the hosts of its list publish the ports of this machine; protect it with ./vmft up %s"),
          MachineId.displayName(offer.machine().machine().name()));
    }
    Services services = services(given);
    DiskAttachment disk = disk();
    return prepare(toRestore(), services, disk);
  }

  /** Creates a machine that can only be restored. */
  public Machine toRestore() {
    return traced().toRestore(engine());
  }

  /**
   * @param machine made by {@link #create} or {@link #toRestore}
   */
  public PreparedMachine prepare(Machine machine, Services services, DiskAttachment disk) {
    MachineIdentity self =
        offer
            .machine()
            .in(new Term(offer.machine().machine(), 1))
            .withEngine(machine.engineIdentity());
    return new PreparedMachine(machine, self, files.text(), disk, services, null);
  }

  public void rehearse() {
    try (Machine copy = create()) {
      Rehearsal.run(copy);
    }
  }

  /** Creates a machine that boots. */
  public Machine create() {
    return traced().create(engine());
  }

  private TracedMachine traced() {
    TraceHeader description =
        new TraceHeader("", offer.machine(), TraceHeader.Role.UNPROTECTED, 0, files.text());
    return TracedMachine.of(Path.of(live.toString()), description, files);
  }

  private Engine engine() {
    return Engine.of(offer.machine().engine()).here();
  }

  private Services services(Services given) {
    Services theirs = offer.services();
    if (!given.hasNetwork() && theirs.network() != null) {
      String host = HostAndPort.parse(theirs.network()).host();
      MachineOffer.requireReachable(live, "a switch", host, "--switch");
    }
    Services network = given.hasNetwork() ? given : theirs;
    String disk = ownDisk == null ? theirs.disk() : ownDisk.uri().toString();
    return new Services(disk, network.network(), network.bridge());
  }

  private DiskAttachment disk() {
    if (!(offer.config().disk().orElse(null) instanceof RemoteDisk expected)) {
      return DiskAttachment.NONE;
    }
    boolean separate = offer.separateDisk().isPresent();
    if (separate != (ownDisk != null)) {
      throw VmftException.badInput(
          separate
              ? "the machine at %s has a separate disk on each host; name this one's with --disk"
              : "the machine at %s has a shared disk; leave out --disk",
          live);
    }
    return separate ? offer.copyOfDisk(live, ownDisk, tls) : sharedDisk(expected);
  }

  private DiskAttachment sharedDisk(RemoteDisk expected) {
    NbdUri disk = offer.diskFor(live, "GUEST and --disk");
    DiskConnection connection = DiskConnection.toShared(disk, tls);
    RemoteDisk found = connection.kind(expected.use(), expected.writable());
    if (!found.equals(expected)) {
      connection.close();
      throw VmftException.badInput(
          "the machine at %s has the disk '%s', but this host finds '%s' at %s",
          live, expected.canonicalText(), found.canonicalText(), disk);
    }
    return connection;
  }
}
