package vmft.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.Subprocess;
import vmft.tls.Hosts.Host;

/**
 * A small certificate authority in a folder. Its key is in a PKCS #12 file, and each host or
 * observer has a folder with PEM files. Only their owner can read them. The JDK's keytool does the
 * cryptography.
 */
public final class CertificateAuthority {
  private static final String AUTHORITY = "authority";

  /** PKCS #12 files need one. The permissions of their folder protect them. */
  private static final char[] PASSWORD = "changeit".toCharArray();

  private static final int VALID_DAYS = 3650;

  /** The first day of every certificate. With today's date, it would keep a wrong clock's error. */
  private static final LocalDate VALID_FROM = LocalDate.of(1970, 1, 2);

  /** A clock that shows an earlier day is wrong, and would make certificates that have expired. */
  private static final LocalDate EARLIEST_TODAY = LocalDate.of(2025, 1, 1);

  /** Every certificate has these, so that processes of one host can use TLS among themselves. */
  private static final List<String> LOCAL_NAMES = List.of("localhost", "127.0.0.1", "::1");

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9:][A-Za-z0-9:.-]*");

  /** What stands before the private number and before the public point of an encoded key. */
  private static final byte[] KEY_START =
      HexFormat.of()
          .parseHex("308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420");

  private static final byte[] POINT_START = HexFormat.of().parseHex("a144034200");
  private static final int NUMBER_BYTES = 32;
  private static final int POINT_BYTES = 65;

  private final Path folder;
  private final Path store;

  private CertificateAuthority(Path folder) {
    this.folder = folder;
    this.store = folder.resolve(AUTHORITY).resolve("keys.p12");
  }

  /**
   * Opens the authority in a folder, or creates one.
   *
   * @throws IOException with one line for the user
   */
  public static CertificateAuthority in(Path folder) throws IOException {
    CertificateAuthority authority = new CertificateAuthority(folder);
    if (!Files.exists(authority.store)) {
      DurableFile.createFolders(authority.store.getParent(), DurableFile.PRIVATE_FOLDER);
      authority.generate(AUTHORITY, "CN=vmft authority", "-ext", "bc:critical=ca:true");
      DurableFile.adopt(authority.store);
    }
    return authority;
  }

  /**
   * Creates a key and a certificate for a host.
   *
   * @param names how other hosts address it: host names and IP addresses
   * @return the folder to copy to that host
   * @throws IOException with one line for the user
   */
  public Path certify(List<String> names) throws IOException {
    return issue(names.get(0), alternativeNames(names));
  }

  /**
   * Creates a key and a certificate for the host that keeps this authority beside its own files.
   */
  public void certifyOwner(List<String> names) throws IOException {
    issue(names.get(0), alternativeNames(names), folder);
  }

  /** The file with the key of the authority in a folder; it need not exist. */
  public static Path keyIn(Path folder) {
    return new CertificateAuthority(folder).store;
  }

  private static String alternativeNames(List<String> names) throws IOException {
    for (String name : names) {
      if (!NAME.matcher(name).matches()) {
        throw new IOException("expected a host name or an IP address, found '" + name + "'");
      }
    }
    String allNames =
        Stream.concat(names.stream(), LOCAL_NAMES.stream())
            .distinct()
            .map(name -> (isIpAddress(name) ? "ip:" : "dns:") + name)
            .collect(Collectors.joining(","));
    return "san=" + allNames;
  }

  /**
   * Creates a key and a certificate for a person who may watch consoles.
   *
   * @return the folder for that person
   * @throws IOException with one line for the user
   */
  public Path certifyObserver(String name) throws IOException {
    if (!NAME.matcher(name).matches()) {
      throw new IOException("expected a name of letters and digits, found '" + name + "'");
    }
    return issue(name, "eku=" + Observers.PURPOSE);
  }

  /**
   * Adds hosts to the {@linkplain Hosts list} beside the certificate of each host. It has all hosts
   * with a folder here, also those that an older release certified.
   *
   * @throws IOException with one line for the user
   */
  public void list(List<Host> added) throws IOException {
    Path own = store.getParent();
    Map<String, Host> members = new LinkedHashMap<>();
    Optional<Hosts> before = Hosts.read(own);
    before.ifPresent(list -> list.members().forEach(host -> members.put(host.name(), host)));
    certifiedHosts().forEach(name -> members.putIfAbsent(name, new Host(name, name)));
    members.keySet().retainAll(certifiedHosts());
    added.forEach(host -> members.put(host.name(), host));
    List<Host> all = List.copyOf(members.values());
    Hosts hosts =
        before.map(list -> list.with(AUTHORITY, all)).orElseGet(() -> Hosts.create(AUTHORITY, all));
    hosts.write(own);
    for (Host host : all) {
      hosts.with(host.name(), all).write(folder.resolve(host.name()));
    }
  }

  private List<String> certifiedHosts() throws IOException {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(folder)) {
      for (Path host : folders) {
        Path certificate = host.resolve(TlsSettings.CERTIFICATE);
        if (Files.exists(certificate) && !Observers.owns(certificate)) {
          names.add(host.getFileName().toString());
        }
      }
    }
    names.sort(null);
    return names;
  }

  private Path issue(String owner, String extension) throws IOException {
    Path target = folder.resolve(owner);
    if (Files.exists(target)) {
      throw new IOException(target + " exists; delete it to replace the certificate of " + owner);
    }
    issue(owner, extension, target);
    return target;
  }

  private void issue(String owner, String extension, Path target) throws IOException {
    generate(owner, "CN=" + owner, "-signer", AUTHORITY, "-ext", extension);
    try {
      moveKey(owner, target);
    } catch (GeneralSecurityException e) {
      throw new IOException(store + ": " + e.getMessage(), e);
    }
  }

  /** A key belongs to its owner only. */
  private void moveKey(String owner, Path target) throws IOException, GeneralSecurityException {
    KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD);
    DurableFile.createFolders(target, DurableFile.PRIVATE_FOLDER);
    write(target, TlsSettings.AUTHORITIES, keys.getCertificate(AUTHORITY).getEncoded());
    write(target, TlsSettings.CERTIFICATE, keys.getCertificate(owner).getEncoded());
    ECPrivateKey key = (ECPrivateKey) keys.getKey(owner, PASSWORD);
    write(target, TlsSettings.KEY, withPublicKey(key, keys.getCertificate(owner).getPublicKey()));
    keys.deleteEntry(owner);
    ByteArrayOutputStream remaining = new ByteArrayOutputStream();
    keys.store(remaining, PASSWORD);
    DurableFile.replace(store, remaining.toByteArray(), DurableFile.PRIVATE);
  }

  /**
   * Encodes a key on the curve secp256r1 (PKCS #8). The JDK leaves out the public key, without
   * which GnuTLS, and so QEMU's NBD client, cannot read it.
   */
  static byte[] withPublicKey(ECPrivateKey key, PublicKey publicKey) {
    byte[] number = key.getS().toByteArray(); // may begin with a zero, or be shorter than 32 bytes
    byte[] encodedPublicKey = publicKey.getEncoded(); // ends with the point
    int digits = Math.min(number.length, NUMBER_BYTES);
    ByteBuffer encoded =
        ByteBuffer.allocate(KEY_START.length + NUMBER_BYTES + POINT_START.length + POINT_BYTES);
    encoded.put(KEY_START).position(KEY_START.length + NUMBER_BYTES - digits);
    return encoded
        .put(number, number.length - digits, digits)
        .put(POINT_START)
        .put(encodedPublicKey, encodedPublicKey.length - POINT_BYTES, POINT_BYTES)
        .array();
  }

  private static boolean isIpAddress(String name) {
    return name.contains(":") || name.matches("[0-9.]+");
  }

  /** Counted from {@link #VALID_FROM}. */
  static long validDays(LocalDate today) {
    return Math.max(today.toEpochDay(), EARLIEST_TODAY.toEpochDay())
        - VALID_FROM.toEpochDay()
        + VALID_DAYS;
  }

  private void generate(String alias, String subject, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    // It ends too soon to repay what C2 costs.
    command.addAll(List.of("-J-XX:+UseSerialGC", "-J-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-genkeypair", "-alias", alias, "-dname", subject));
    command.addAll(List.of("-keyalg", "EC", "-groupname", "secp256r1"));
    command.addAll(List.of("-startdate", VALID_FROM.toString().replace('-', '/')));
    command.addAll(List.of("-validity", "" + validDays(LocalDate.now(ZoneOffset.UTC))));
    command.addAll(List.of("-storetype", "PKCS12", "-storepass", new String(PASSWORD)));
    command.addAll(List.of("-keystore", store.toString()));
    command.addAll(List.of(options));
    try {
      Subprocess.Outcome keytool = new Subprocess(command).run();
      if (!keytool.succeeded()) {
        String cause =
            keytool.text().replaceFirst("(?s).*keytool error: ([\\w.]+Exception: )?", "");
        throw new IOException("no certificate for " + alias + ": " + cause);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private static void write(Path folder, String name, byte[] content) throws IOException {
    String type = name.equals(TlsSettings.KEY) ? "PRIVATE KEY" : "CERTIFICATE";
    String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    String text = "-----BEGIN %s-----\n%s\n-----END %1$s-----\n".formatted(type, base64);
    DurableFile.replace(folder.resolve(name), text.getBytes(UTF_8), DurableFile.PRIVATE);
  }
}
