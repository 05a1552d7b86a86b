package vmft.tls;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ImmediateExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509TrustManager;
import vmft.core.Program;

/**
 * This host's certificate, and which connections use it. Connections of a host to itself are plain,
 * and only for their {@link Owner}. All others use TLS 1.3, and both ends show a certificate of an
 * authority that the other trusts.
 *
 * <p>A server asks with the address it listens on, a client with the address it connects to. What
 * counts is the address as the user wrote it. A host name is never local, although Debian resolves
 * a host's own name to 127.0.1.1.
 */
public final class TlsSettings {
  static final String AUTHORITIES = "ca.pem";
  static final String CERTIFICATE = "cert.pem";
  static final String KEY = "key.pem";

  /** The only version of TLS. */
  public static final String PROTOCOL = "TLSv1.3";

  /** The names of the files in a certificate's folder. */
  public static final List<String> FILES = List.of(AUTHORITIES, CERTIFICATE, KEY);

  /** The settings of a host without certificates, which can only connect to itself. */
  public static final TlsSettings LOCAL_ONLY = new TlsSettings(null, Use.BETWEEN_HOSTS, false);

  /** Every connection is plain, also between hosts. */
  public static final TlsSettings INSECURE = new TlsSettings(null, Use.NEVER, false);

  /**
   * Computes the handshakes of servers. Each takes milliseconds, and strangers can start many. So
   * they must not run on threads that serve established connections. When this thread cannot keep
   * up, it drops the oldest ones.
   */
  public static final Executor HANDSHAKES =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(Newcomers.MAX),
          new DefaultThreadFactory("tls-handshakes", true),
          new ThreadPoolExecutor.DiscardOldestPolicy());

  private static final List<String> EVERYWHERE = List.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

  private enum Use {
    NEVER,
    BETWEEN_HOSTS,
    ALWAYS
  }

  /** The folder with the certificate; null without one. */
  private final Path folder;

  private final Use use;
  private final boolean observers;
  private final List<Path> searched;

  /** The folder with the list of hosts, or null if that is beside the certificate. */
  private final Path hostsFolder;

  private Credentials credentials;
  private SslContext server;
  private SslContext client;

  /**
   * @param observers whether servers admit them
   */
  private TlsSettings(Path folder, Use use, boolean observers) {
    this(folder, use, observers, List.of(), null);
  }

  private TlsSettings(
      Path folder, Use use, boolean observers, List<Path> searched, Path hostsFolder) {
    this.hostsFolder = hostsFolder;
    this.searched = List.copyOf(searched);
    this.folder = folder;
    this.use = use;
    this.observers = observers;
  }

  /**
   * Uses the certificate in a folder for connections to other hosts. Reads the files when the first
   * connection needs them, and follows their renewal.
   */
  public static TlsSettings betweenHosts(Path folder) {
    return new TlsSettings(folder, Use.BETWEEN_HOSTS, false);
  }

  /**
   * Returns settings like {@link #LOCAL_ONLY}, whose messages name the folders in which
   * certificates were expected.
   */
  public static TlsSettings notFoundIn(List<Path> searched) {
    return new TlsSettings(null, Use.BETWEEN_HOSTS, false, searched, null);
  }

  /** Uses the certificate in a folder for all connections, including those within this host. */
  public static TlsSettings everywhere(Path folder) {
    return new TlsSettings(folder, Use.ALWAYS, false);
  }

  /**
   * Returns these settings for a server that also admits {@linkplain
   * CertificateAuthority#certifyObserver observers}. Those must not change anything; see {@link
   * #isObserver}.
   */
  public TlsSettings admittingObservers() {
    return new TlsSettings(folder, use, true, searched, hostsFolder);
  }

  /** Returns these settings for a host whose list of {@link Hosts} is in a folder of its own. */
  public TlsSettings withHostsIn(Path hosts) {
    return new TlsSettings(folder, use, observers, searched, hosts);
  }

  /** The folder in which this host's list of {@link Hosts} is, if it has one. */
  public Optional<Path> hostsFolder() {
    return Optional.ofNullable(hostsFolder).or(this::folder);
  }

  /**
   * Spares a process that trusts only a folder's authority from reading those of the system, which
   * Netty does at its start. It takes a tenth of a second.
   */
  public static void ignoreSystemAuthorities() {
    System.getProperties().putIfAbsent("javax.net.ssl.trustStore", "NONE");
  }

  /** The folder with this host's certificate; empty without one. */
  public Optional<Path> folder() {
    return Optional.ofNullable(folder);
  }

  /** Where this host's files are or were expected, to end a phrase: {@code " in A or B"}, or "". */
  public String inFolders() {
    List<String> folders =
        folder().map(List::of).orElse(searched).stream().map(Path::toString).toList();
    return folders.isEmpty() ? "" : " in " + String.join(" or ", folders);
  }

  /**
   * When the certificate that this process shows expires, or an intermediate authority if that is
   * earlier. Empty without a usable certificate; the first connection that needs one says why.
   */
  public Optional<Instant> certificateEnd() {
    try {
      return credentials().chain().stream()
          .map(it -> it.getNotAfter().toInstant())
          .min(Comparator.naturalOrder());
    } catch (TlsException e) {
      return Optional.empty();
    }
  }

  /** Whether the client of an open connection is an observer. */
  public static boolean isObserver(Channel connection) {
    return Observers.isOne(connection);
  }

  /**
   * Whether connections at this address use TLS.
   *
   * @throws TlsException if they should, but this host has no usable certificate
   */
  public boolean protects(InetSocketAddress address) {
    if (use == Use.NEVER || use == Use.BETWEEN_HOSTS && isLocal(address)) {
      return false;
    }
    if (folder == null) {
      throw new TlsException(
          Program.named(
                  "%s:%d is not local to this host, so it needs certificates%s; create them with ./vmft"
                      + " certs, or use --insecure if you trust everyone on the network")
              .formatted(address.getHostString(), address.getPort(), inFolders()),
          null);
    }
    var _ = credentials(); // reads the files, so that faults are found early
    return true;
  }

  /**
   * Whether connections at this address are only for the {@link Owner}, because they are plain
   * although the user has not asked for that.
   */
  public boolean isOnlyForOwner(InetSocketAddress address) {
    boolean only = use == Use.BETWEEN_HOSTS && isLocal(address);
    if (only) {
      Owner.prepare();
    }
    return only;
  }

  /**
   * Resolves the address of a server, which may block. Debian maps a host's own name to 127.0.1.1,
   * where other hosts cannot connect. A server with such a name listens on all addresses.
   */
  public static InetSocketAddress listenAddress(String host, int port) {
    InetSocketAddress address = new InetSocketAddress(host, port);
    boolean reachable = address.isUnresolved() || !address.getAddress().isLoopbackAddress();
    if (reachable || isLocal(address)) {
      return address;
    }
    try {
      return new InetSocketAddress(InetAddress.getByAddress(host, new byte[4]), port);
    } catch (UnknownHostException e) {
      throw new IllegalStateException(e); // four bytes are an address
    }
  }

  /**
   * How other hosts reach a server. One that listens on all addresses has this host's name, which
   * certificates contain too.
   */
  public static String reachableName(String host) {
    if (!EVERYWHERE.contains(host)) {
      return host;
    }
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return host; // this host cannot resolve its own name, so others probably cannot either
    }
  }

  private static boolean isLocal(InetSocketAddress address) {
    String host = address.getHostString();
    return host.equals("localhost") || host.matches("127\\.[0-9.]+|::1|0:0:0:0:0:0:0:1");
  }

  /**
   * Prepares a server. Apply the result to each connection that it accepts, before any other
   * handler is added. It returns false for a connection to refuse.
   *
   * @throws TlsException if this host has no usable certificate
   */
  public Predicate<Channel> accepting(InetSocketAddress listen) {
    if (!protects(listen)) {
      return admittingUsers(listen);
    }
    SslContext context = serverContext();
    return connection -> {
      TlsHandshakeHandler.add(connection, context.newEngine(connection.alloc()), HANDSHAKES);
      return true;
    };
  }

  /** Like {@link #accepting}, for a server that begins TLS by itself. */
  public Predicate<Channel> admittingUsers(InetSocketAddress listen) {
    return isOnlyForOwner(listen) ? Owner::hasOpened : _ -> true;
  }

  /**
   * Prepares a client. Apply the result to each new connection, before any other handler is added.
   *
   * @throws TlsException if this host has no usable certificate
   */
  public Consumer<Channel> connecting(InetSocketAddress to) {
    if (isOnlyForOwner(to)) {
      return connection -> connection.pipeline().addLast(new OwnServerHandler());
    } else if (!protects(to)) {
      return connection -> {};
    }
    SslContext context = clientContext();
    return connection ->
        TlsHandshakeHandler.add(
            connection,
            context.newEngine(connection.alloc(), to.getHostString(), to.getPort()),
            ImmediateExecutor.INSTANCE);
  }

  /**
   * Begins TLS as the client of a connected, blocking socket. The first write makes the handshake.
   *
   * @param host that the server's certificate must name
   * @param protocol that the client offers (ALPN)
   */
  public Socket encrypt(Socket connected, String host, String protocol) throws IOException {
    TlsContext tls = (TlsContext) clientContext();
    SSLSocket socket =
        (SSLSocket)
            tls.context()
                .getSocketFactory()
                .createSocket(connected, host, connected.getPort(), /* autoClose= */ true);
    SSLParameters parameters = tls.parameters();
    parameters.setApplicationProtocols(new String[] {protocol});
    socket.setSSLParameters(parameters);
    return socket;
  }

  /** Accepts clients with a certificate of a trusted authority. */
  public synchronized SslContext serverContext() {
    if (server == null) {
      server = build(false);
    }
    return server;
  }

  /** Accepts servers whose certificate names the host that the client connects to. */
  public synchronized SslContext clientContext() {
    if (client == null) {
      client = build(true);
    }
    return client;
  }

  private TlsContext build(boolean forClient) {
    X509TrustManager trust = observers && !forClient ? new Observers(trust()) : trust();
    try {
      return new TlsContext(forClient, keys(), trust);
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  /** Shows this host's present certificate. */
  public KeyManager keys() {
    return credentials().new Keys();
  }

  /** Accepts certificates of the present authorities. */
  public X509TrustManager trust() {
    return trust(() -> true);
  }

  /**
   * Returns a trust manager that accepts certificates of the present authorities, but lets
   * connections to servers fail while a condition is false.
   */
  public X509TrustManager trust(BooleanSupplier connects) {
    return credentials().new Trust(connects);
  }

  synchronized Credentials credentials() {
    if (folder == null) {
      throw new TlsException(
          "TLS needs certificates" + inFolders() + Program.named("; create them with ./vmft certs"),
          null);
    }
    try {
      if (credentials == null) {
        credentials =
            new Credentials(
                folder.resolve(AUTHORITIES), folder.resolve(CERTIFICATE), folder.resolve(KEY));
      }
      return credentials;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw unusable(e);
    }
  }

  private TlsException unusable(Exception cause) {
    String why =
        cause instanceof FileSystemException file
            ? "cannot read " + file.getFile()
            : cause.getMessage();
    return new TlsException(
        "cannot use the certificates in %s; expected PEM files %s, %s and %s (PKCS #8, no password): %s"
            .formatted(folder, AUTHORITIES, CERTIFICATE, KEY, why),
        cause);
  }

  /** Equal for settings that have the same effect. */
  @Override
  public String toString() {
    return "folder=%s use=%s observers=%s hosts=%s".formatted(folder, use, observers, hostsFolder);
  }
}
