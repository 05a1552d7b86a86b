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
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509TrustManager;
import vmft.core.DurableFile;
import vmft.core.Folders;
import vmft.tls.Hosts.Host;

/**
 * Creates the folder of a host's certificate, whole or not at all. The host's key is made here.
 * Every method fails with one line for the user.
 *
 * @param certs must not exist, or be empty
 */
public record Enrolment(Path certs, Host self) {
  private static final int TIMEOUT_MILLIS = 15_000;

  /** The inviting host opens its port a moment after the token was made. */
  private static final int ATTEMPTS = 8;

  private static final long RETRY_MILLIS = 500;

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
      install(Hosts.parse(in.readUTF()), Optional.of(Base64.getDecoder().decode(in.readUTF())));
    } catch (SSLException | GeneralSecurityException e) {
      throw new IOException(
          "%s is not the host that has made this token; copy the whole command that ./vmft host invite prints"
              .formatted(Sockets.format(server)),
          e);
    } catch (EOFException | SocketException | SocketTimeoutException | IllegalArgumentException e) {
      throw new IOException(
          "%s has not answered in full (%s); check its port, and repeat the command"
              .formatted(Sockets.format(server), Sockets.describe(e)),
          e);
    }
  }

  private static Socket connect(InetSocketAddress server, Token token)
      throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      Socket socket = new Socket(Proxy.NO_PROXY);
      try {
        socket.connect(server, TIMEOUT_MILLIS);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
      } catch (IOException e) {
        socket.close();
        if (Instant.now().isAfter(token.end())) {
          throw new IOException(
              "the token has expired; for a new one, type on a host: ./vmft host invite", e);
        }
        if (!(e instanceof ConnectException) || attempt == ATTEMPTS) {
          throw new IOException(
              "cannot reach %s (%s); check the firewall, that ./vmft host runs there, and that the token is not revoked. ./vmft host invite works on any host"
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
      }
      CertificateAuthority.in(unfinished).certifyOwner(List.of(self.name(), self.host()));
      hosts.write(unfinished);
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
