package vmft.tls;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509TrustManager;
import vmft.core.DurableFile;
import vmft.core.Folders;
import vmft.core.Program;
import vmft.tls.Hosts.Host;

/**
 * Creates the folder of a host's certificate, whole or not at all. The host's key is made here.
 * Every method fails with one line for the user.
 *
 * @param certs must not exist, be empty, or be {@linkplain #isPending pending}
 */
public record Enrolment(Path certs, Host self, InstantSource clock) {
  /**
   * Largest difference between two clocks with which a host joins. Certificates of releases up to
   * 1.1.0 are valid only from a day before their creation.
   */
  private static final Duration MAX_SKEW = Duration.ofHours(23);

  /** An empty file beside the certificate, from a join until its host first votes. */
  private static final String PENDING = "join-pending";

  private static final int TIMEOUT_MILLIS = 15_000;

  /** The inviting host opens its port a moment after the token was made. */
  private static final int ATTEMPTS = 8;

  private static final long RETRY_MILLIS = 500;

  public Enrolment(Path certs, Host self) {
    this(certs, self, InstantSource.system());
  }

  /** Whether a folder is from a join whose host has never voted. Another join may replace it. */
  public static boolean isPending(Path certs) {
    return Files.exists(certs.resolve(PENDING));
  }

  /** The host votes, so its name and address are final. */
  public static void complete(Path certs) throws IOException {
    if (Files.deleteIfExists(certs.resolve(PENDING))) {
      DurableFile.syncName(certs.resolve(PENDING));
    }
  }

  /** Refuses a certificate that is not valid by this computer's clock. */
  public void requireValidCertificate() throws IOException {
    X509Certificate own = TlsSettings.everywhere(certs).credentials().chain().get(0);
    Instant from = own.getNotBefore().toInstant();
    Instant until = own.getNotAfter().toInstant();
    if (now().isBefore(from) || now().isAfter(until)) {
      throw new IOException(
          "the certificate in %s is valid from %s to %s, but this computer's clock says %s; set the clock, or, if it is right, see 'Leave a cluster' in docs/reference/INSTALL.md"
              .formatted(certs, from, until, now()));
    }
  }

  private Instant now() {
    return clock.instant().truncatedTo(ChronoUnit.SECONDS);
  }

  /** Founds a cluster with this host alone. */
  public void found() throws IOException {
    install(Hosts.create(self.name(), List.of(self)), Optional.empty());
  }

  /** Asks an {@link InvitationServer}. The secret leaves only once that has proved itself. */
  public void join(InetSocketAddress server, Token token) throws IOException, InterruptedException {
    try (Socket socket = connect(server, token);
        SSLSocket stream = encrypt(socket, token)) {
      DataOutputStream out = new DataOutputStream(stream.getOutputStream());
      for (String text : List.of(token.secret(), self.name(), self.address())) {
        out.writeUTF(text);
      }
      DataInputStream in = new DataInputStream(stream.getInputStream());
      String refusal = in.readUTF();
      if (!refusal.isEmpty()) {
        throw new IOException(refusal.replaceAll("\\p{Cntrl}", "?"));
      }
      Hosts hosts = Hosts.parse(in.readUTF());
      byte[] authority = Base64.getDecoder().decode(in.readUTF());
      requireSimilarClock(server, in);
      install(hosts, Optional.of(authority));
    } catch (SSLException | GeneralSecurityException e) {
      throw new IOException(
          Program.named(
                  "%s is not the host that has made this token; copy the whole command that ./vmft host invite prints")
              .formatted(Sockets.format(server)),
          e);
    } catch (EOFException
        | SocketException
        | SocketTimeoutException
        | IllegalArgumentException
        | DateTimeException e) {
      throw new IOException(
          "%s has not answered in full (%s); check its port, and repeat the command"
              .formatted(Sockets.format(server), Sockets.describe(e)),
          e);
    }
  }

  private void requireSimilarClock(InetSocketAddress server, DataInputStream in)
      throws IOException {
    Instant theirs = Instant.ofEpochSecond(Long.parseLong(in.readUTF()));
    if (Duration.between(theirs, now()).abs().compareTo(MAX_SKEW) > 0) {
      throw new IOException(
          "this computer's clock says %s, but that of %s says %s; set the wrong clock, and repeat the command"
              .formatted(now(), server.getHostString(), theirs));
    }
  }

  private Socket connect(InetSocketAddress server, Token token)
      throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      Socket socket = new Socket(Proxy.NO_PROXY);
      try {
        socket.connect(server, TIMEOUT_MILLIS);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
      } catch (IOException e) {
        socket.close();
        boolean last = !(e instanceof ConnectException) || attempt == ATTEMPTS;
        if (last && now().isAfter(token.end())) {
          throw new IOException(
              Program.named(
                      "the token has expired, if this computer's clock is right (%s); for a new one, type on a host: ./vmft host invite")
                  .formatted(now()),
              e);
        }
        if (last) {
          throw new IOException(
              Program.named(
                      "cannot reach %s (%s); check the firewall, that ./vmft host runs there, and that the token is not revoked. ./vmft host invite works on any host")
                  .formatted(Sockets.format(server), Sockets.describe(e)),
              e);
        }
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
    }
  }

  private static SSLSocket encrypt(Socket socket, Token token)
      throws IOException, GeneralSecurityException {
    TlsContext tls = new TlsContext(true, null, new Pinned(token.pin()));
    SSLSocket stream =
        (SSLSocket)
            tls.context().getSocketFactory().createSocket(socket, null, socket.getPort(), true);
    stream.setEnabledProtocols(new String[] {TlsSettings.PROTOCOL});
    stream.startHandshake();
    return stream;
  }

  /** Trusts one certificate, under whatever name. */
  private record Pinned(String pin) implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String keyType)
        throws CertificateException {
      if (!Token.pinOf(chain[0]).equals(pin)) {
        throw new CertificateException("the token names another certificate");
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String keyType)
        throws CertificateException {
      throw new CertificateException("only for servers");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  private void install(Hosts hosts, Optional<byte[]> authority) throws IOException {
    Path unfinished =
        certs.toAbsolutePath().resolveSibling(certs.getFileName() + DurableFile.UNFINISHED);
    try {
      Folders.delete(unfinished);
      Path key = CertificateAuthority.keyIn(unfinished);
      DurableFile.createFolders(key.getParent(), DurableFile.PRIVATE_FOLDER);
      if (authority.isPresent()) {
        DurableFile.replace(key, authority.get(), DurableFile.PRIVATE);
        DurableFile.replace(unfinished.resolve(PENDING), new byte[0], DurableFile.PRIVATE);
      }
      CertificateAuthority.in(unfinished).certifyOwner(List.of(self.name(), self.host()));
      hosts.write(unfinished);
      if (isPending(certs)) { // in one step, so that no half of it stays
        Path former = unfinished.resolve("former");
        DurableFile.rename(certs, former);
        Folders.delete(former);
      }
      DurableFile.rename(unfinished, certs);
    } catch (IOException e) {
      Folders.delete(unfinished);
      throw new IOException(
          "cannot create %s: %s"
              .formatted(
                  certs, e instanceof AccessDeniedException ? "permission denied" : e.getMessage()),
          e);
    }
  }
}
