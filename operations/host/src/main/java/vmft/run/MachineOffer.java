package vmft.run;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import vmft.channel.HostAndPort;
import vmft.channel.netty.Inquiry;
import vmft.core.Failure;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.device.disk.RemoteDisk;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.log.MachineIdentity;
import vmft.machine.MachineConfig;
import vmft.nbd.NbdUri;
import vmft.tas.raft.ArbiterGroup;
import vmft.tls.TlsSettings;

/**
 * What a live replica tells a host that wants to protect its machine.
 *
 * @param machine identifies the machine and its files
 * @param guestFiles where the live replica has found them; see {@link vmft.image.GuestFiles#text}
 * @param arbiter the arbiter replicas that decide about the machine; empty if it has none yet
 */
public record MachineOffer(
    MachineIdentity machine, String guestFiles, Services services, String arbiter) {
  /** The question to which a replica answers with its offer. */
  static final String QUESTION = "offer";

  /** A very busy host needs seconds to begin its first answer. */
  public static final Duration SILENCE = TimeLimit.ofSeconds(30);

  /**
   * What the machine uses on other hosts.
   *
   * @param disk address of its shared disk; null if it has none
   * @param network address of its switch; null if it uses none
   * @param bridge of each host to which it is connected instead; null if it uses none
   * @param published whether the hosts of its list publish its ports instead
   */
  public record Services(String disk, String network, String bridge, boolean published) {
    public Services(String disk, String network, String bridge) {
      this(disk, network, bridge, false);
    }

    public static final Services NONE = new Services(null, null, null);

    public boolean hasNetwork() {
      return network != null || bridge != null;
    }
  }

  /**
   * Asks a live replica.
   *
   * @param patience how long to retry the connection
   * @throws IOException with one line if there is no offer
   */
  public static MachineOffer ask(HostAndPort live, TlsSettings tls, Duration patience)
      throws IOException {
    try {
      return parse(Inquiry.ask(live, tls, QUESTION, patience, SILENCE));
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "expected a machine from the replica at %s: %s".formatted(live, e.getMessage()), e);
    }
  }

  /**
   * Whether this release would take the machine of a live replica over, instead of protecting it.
   */
  public static boolean isOfOtherBoard(HostAndPort live, TlsSettings tls, Duration patience)
      throws IOException {
    return configuration(live, tls, patience)
        .filter(it -> !MachineConfig.isOfThisBoard(it))
        .isPresent();
  }

  /** Whether this release could neither protect that machine nor take it over. */
  public static boolean isOfLaterBoard(HostAndPort live, TlsSettings tls, Duration patience)
      throws IOException {
    try {
      var _ = configuration(live, tls, patience).map(MachineConfig::continued);
      return false;
    } catch (IllegalArgumentException e) {
      return true;
    }
  }

  private static Optional<String> configuration(
      HostAndPort live, TlsSettings tls, Duration patience) throws IOException {
    return Json.read(Inquiry.ask(live, tls, QUESTION, patience, SILENCE), MachineOffer.class)
        .filter(MachineOffer::isComplete)
        .map(it -> it.machine.configuration());
  }

  /**
   * @throws IllegalArgumentException with one line if this host cannot run such a machine
   */
  public static MachineOffer parse(String json) {
    MachineOffer offer =
        Json.read(json, MachineOffer.class)
            .filter(MachineOffer::isComplete)
            .filter(it -> isPrintable(json))
            .orElseThrow(() -> new IllegalArgumentException("its description is not valid"));
    offer = offer.continued();
    offer.requireValidAddresses();
    offer.contents();
    return offer;
  }

  /**
   * The offer as one of this release, which either replays the machine or takes it over.
   *
   * @throws IllegalArgumentException with one line if it is from a newer release
   */
  private MachineOffer continued() {
    try {
      String here = MachineConfig.continued(machine.configuration());
      return new MachineOffer(machine.withConfiguration(here), guestFiles, services, arbiter);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "it runs on another release of vmft, which this one cannot continue; install the newer"
              + " one on this host",
          e);
    }
  }

  /** Describes the disk if each replica has one of its own. */
  public Optional<RemoteDisk> separateDisk() {
    return config().disk().orElse(null) instanceof RemoteDisk disk
            && disk.use() == RemoteDisk.Use.SEPARATE
        ? Optional.of(disk)
        : Optional.empty();
  }

  /**
   * Connects to this host's separate disk, which becomes equal to the live replica's.
   *
   * @throws VmftException if this host does not know the live replica's disk
   */
  public DiskConnection copyOfDisk(HostAndPort live, RemoteDiskArgument own, TlsSettings tls) {
    NbdUri from = own.levelWith().orElseGet(() -> diskFor(live, "--disk …,from=nbd://…"));
    return DiskConnection.toJoin(own.uri(), from, separateDisk().orElseThrow(), tls);
  }

  /**
   * Returns where the live replica's disk is.
   *
   * @param option names another address for this host
   * @throws VmftException if this host does not learn it from the offer
   */
  public NbdUri diskFor(HostAndPort live, String option) {
    if (services.disk == null) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "the replica at %s does not say where its disk is; name it with %s"
              .formatted(live, option));
    }
    NbdUri disk = RemoteDiskArgument.parse(services.disk).uri();
    requireReachable(live, "a disk", disk.host(), option);
    return disk;
  }

  public MachineConfig config() {
    return MachineConfig.parse(machine.configuration());
  }

  /** Where the live replica has found the files. */
  public GuestFiles files() {
    return GuestFiles.parse(guestFiles);
  }

  public List<GuestFile> contents() {
    return GuestFile.of(machine, files());
  }

  /**
   * Returns the arbiter replicas that both will use.
   *
   * @throws VmftException if this host does not learn them from the offer
   */
  public String arbiterFor(HostAndPort live) {
    if (arbiter.isEmpty()) {
      throw VmftException.badInput(
          "the machine at %s has no arbiter replicas yet; name them with --tas", live);
    }
    ArbiterGroup.parse(arbiter)
        .members()
        .forEach(it -> requireReachable(live, "an arbiter replica", it.host(), "--tas"));
    return arbiter;
  }

  /** Refuses a loopback address from another host, because it would name this host here. */
  static void requireReachable(HostAndPort live, String what, String host, String option) {
    if (host.matches("localhost|127\\..*|::1") && !isOnThisHost(live)) {
      throw VmftException.badInput(
          "the machine at %s uses %s at %s, which only its own host reaches; name an address for"
              + " this host with %s",
          live, what, host, option);
    }
  }

  private static boolean isOnThisHost(HostAndPort replica) {
    InetAddress address = replica.toSocketAddress().getAddress();
    try {
      return address != null
          && (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null);
    } catch (SocketException e) {
      return false; // as if it had no such interface
    }
  }

  private void requireValidAddresses() {
    if (services.disk != null) {
      RemoteDiskArgument.parse(services.disk);
    }
    if (services.network != null) {
      HostAndPort.parse(services.network);
    }
    if (!arbiter.isEmpty()) {
      ArbiterGroup.parse(arbiter);
    }
  }

  /** Whether an offer has no control characters. Its text may end up in a terminal. */
  static boolean isPrintable(String json) {
    try (JsonParser tokens = Json.MAPPER.createParser(json)) {
      while (tokens.nextToken() != null) {
        for (char c : tokens.getString().toCharArray()) {
          if (Character.isISOControl(c) && c != '\n') {
            return false;
          }
        }
      }
      return true;
    } catch (JacksonException e) {
      return false;
    }
  }

  private boolean isComplete() {
    return machine != null
        && machine.machine() != null
        && machine.configuration() != null
        && guestFiles != null
        && isLine(machine.imageDigest())
        && isLine(machine.engine())
        && isLine(services)
        && isLine(arbiter);
  }

  /** Error messages quote these values. */
  private static boolean isLine(Object value) {
    return value != null && value.toString().indexOf('\n') < 0;
  }
}
