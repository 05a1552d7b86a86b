package vmft.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import vmft.core.DurableFile;
import vmft.core.MachineId;

/**
 * The hosts that protect machines together, as one of them knows them. They share a secret, so all
 * of them derive the same key from the name of a machine.
 *
 * <p>Stored beside the host's certificate, in the file {@code hosts}:
 *
 * <pre>
 * vmft hosts, format 1
 * cluster 53b1fd53-5ad5-4b6a-8a7e-9b5c0d1d0e10
 * secret 00112233445566778899aabbccddeeff
 * self a
 * host a 10.0.0.1
 * host b b
 * </pre>
 *
 * <p>The list of a {@linkplain #localFolder local} host begins with {@code vmft local hosts}.
 */
public final class Hosts {
  private static final String FILE = "hosts";
  private static final Pattern FORM =
      Pattern.compile(
          "vmft (?:local )?hosts, format 1\ncluster (\\S{36})\nsecret ([0-9a-f]{32})\nself (\\S{1,255})\n"
              + "((?:host \\S{1,255} \\S{1,255}\n){1,100})");

  private final UUID cluster;
  private final byte[] secret;
  private final String self;
  private final List<Host> members;
  private final Optional<Path> localFolder;

  /**
   * One of the hosts.
   *
   * @param name unique, and never changes
   * @param address where others reach it: a host name or IP address. A port may follow, as in
   *     {@code a:7300} or {@code [::1]:7300}; it is that of the host's arbiter replica
   */
  public record Host(String name, String address) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9:][A-Za-z0-9:._-]{0,249}");
    private static final Pattern ADDRESS =
        Pattern.compile(
            "\\[([0-9A-Fa-f:.]{2,45})]:(\\d{1,5})|([A-Za-z0-9._-]{1,245})(?::(\\d{1,5}))?"
                + "|[0-9A-Fa-f:.]{2,45}");

    /**
     * @throws IllegalArgumentException with one line for the user
     */
    public Host {
      if (!NAME.matcher(name).matches()) {
        throw new IllegalArgumentException("expected the name of a host, found '" + name + "'");
      }
      Matcher parts = ADDRESS.matcher(address);
      if (!parts.matches() || port(parts, 1) < 1 || port(parts, 1) > 65_535) {
        throw new IllegalArgumentException("expected an address, found '" + address + "'");
      }
    }

    /** The address without its port and without brackets. */
    public String host() {
      Matcher parts = parts();
      return parts.group(1) != null
          ? parts.group(1)
          : parts.group(3) != null ? parts.group(3) : address;
    }

    /** The port in the address, or another one if it has none. */
    public int port(int otherwise) {
      return port(parts(), otherwise);
    }

    private Matcher parts() {
      Matcher parts = ADDRESS.matcher(address);
      if (!parts.matches()) {
        throw new IllegalStateException("address=" + address);
      }
      return parts;
    }

    private static int port(Matcher parts, int otherwise) {
      String port = parts.group(2) != null ? parts.group(2) : parts.group(4);
      return port == null ? otherwise : Integer.parseInt(port);
    }
  }

  private Hosts(
      UUID cluster, byte[] secret, String self, List<Host> members, Optional<Path> localFolder) {
    this.localFolder = localFolder;
    this.cluster = cluster;
    this.secret = secret;
    this.self = self;
    this.members = List.copyOf(members);
    if (this.members.stream().map(Host::name).distinct().count() < this.members.size()) {
      throw new IllegalArgumentException("expected hosts with distinct names");
    }
  }

  /**
   * Starts a new cluster.
   *
   * @throws IllegalArgumentException with one line for the user
   */
  public static Hosts create(String self, List<Host> members) {
    byte[] secret = new byte[MachineId.KEY_BYTES];
    new SecureRandom().nextBytes(secret);
    return new Hosts(UUID.randomUUID(), secret, self, members, Optional.empty());
  }

  /** Returns this cluster as another host knows it, or with other members. */
  public Hosts with(String otherSelf, List<Host> otherMembers) {
    return new Hosts(cluster, secret, otherSelf, otherMembers, localFolder);
  }

  /** Returns this list for a local host with this folder. */
  public Hosts localIn(Path folder) {
    return new Hosts(cluster, secret, self, members, Optional.of(folder));
  }

  /**
   * Present if this is one of the hosts that vmft runs by itself on a single computer. Such a host
   * keeps all its files beside its list.
   */
  public Optional<Path> localFolder() {
    return localFolder;
  }

  /**
   * Reads the file in the folder of a host's certificate.
   *
   * @return empty if there is none: the folder was created by hand or by an older release
   * @throws TlsException if the file is damaged or not readable
   */
  public static Optional<Hosts> read(Path certs) {
    Path file = certs.resolve(FILE);
    try {
      String text = Files.readString(file);
      return Optional.of(text.startsWith("vmft local") ? parse(text).localIn(certs) : parse(text));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException | IllegalArgumentException e) {
      String why = e instanceof IllegalArgumentException ? e.getMessage() : e.toString();
      throw new TlsException(
          "cannot use the list of hosts %s: %s; copy it from another host and correct 'self'"
              .formatted(file, why),
          e);
    }
  }

  static Hosts parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "expected the lines 'vmft hosts, format 1', cluster, secret, self and one for each host");
    }
    return new Hosts(
        UUID.fromString(parts.group(1)),
        HexFormat.of().parseHex(parts.group(2)),
        parts.group(3),
        parts.group(4).lines().map(line -> line.split(" ")).map(Hosts::host).toList(),
        Optional.empty());
  }

  private static Host host(String[] words) {
    return new Host(words[1], words[2]);
  }

  /** Replaces the file in the folder of a host's certificate, atomically. */
  public void write(Path certs) throws IOException {
    DurableFile.replace(certs.resolve(FILE), format().getBytes(UTF_8), DurableFile.PRIVATE);
  }

  String format() {
    return "vmft %shosts, format 1\ncluster %s\nsecret %s\nself %s\n%s"
        .formatted(
            localFolder.isPresent() ? "local " : "",
            cluster,
            HexFormat.of().formatHex(secret),
            self,
            members.stream()
                .map(host -> "host " + host.name() + " " + host.address() + "\n")
                .collect(Collectors.joining()));
  }

  /** Identifies these hosts, whatever their number and names become. */
  public UUID cluster() {
    return cluster;
  }

  /** The name of this host. It may have been removed from the members. */
  public String self() {
    return self;
  }

  public List<Host> members() {
    return members;
  }

  /** A machine of these hosts, the same on each of them. */
  public MachineId machine(String name) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret, mac.getAlgorithm()));
      byte[] key = mac.doFinal(name.getBytes(UTF_8));
      return MachineId.withKey(name, Arrays.copyOf(key, MachineId.KEY_BYTES));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every JDK has it
    }
  }

  /** Returns the names of the members, and never the secret. */
  @Override
  public String toString() {
    return members.stream().map(Host::name).collect(Collectors.joining(", "));
  }
}
