package vmft.tls;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.X509TrustManager;

/**
 * People who may watch consoles, and nothing else. Their certificates are valid for one purpose of
 * our own. Ordinary TLS servers, including Raft's, therefore refuse them. This trust manager, for
 * consoles, admits every certificate of a trusted authority.
 *
 * @param hosts knows the authorities
 */
record Observers(X509TrustManager hosts) implements X509TrustManager {
  /** The purpose, made from a random UUID as ITU-T X.667 describes. */
  static final String PURPOSE = "2.25.26432948208244645345709194024261876561";

  /** Whether the other end of an authenticated connection is an observer. */
  static boolean isOne(Channel connection) {
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    try {
      return tls != null && hasPurpose(tls.engine().getSession().getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException | CertificateException e) {
      throw new IllegalStateException(e); // the handshake has checked the certificate
    }
  }

  /** Whether a certificate in a PEM file is an observer's. */
  static boolean owns(Path certificate) throws IOException {
    try (InputStream in = Files.newInputStream(certificate)) {
      return hasPurpose(CertificateFactory.getInstance("X.509").generateCertificate(in));
    } catch (CertificateException e) {
      throw new IOException(certificate + ": " + e.getMessage(), e);
    }
  }

  private static boolean hasPurpose(Certificate certificate) throws CertificateException {
    return certificate instanceof X509Certificate x509
        && x509.getExtendedKeyUsage() != null
        && x509.getExtendedKeyUsage().contains(PURPOSE);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyType)
      throws CertificateException {
    try {
      PKIXParameters parameters =
          new PKIXParameters(
              Stream.of(getAcceptedIssuers())
                  .map(authority -> new TrustAnchor(authority, null))
                  .collect(Collectors.toSet()));
      parameters.setRevocationEnabled(false);
      var _ =
          CertPathValidator.getInstance("PKIX")
              .validate(
                  CertificateFactory.getInstance("X.509").generateCertPath(List.of(chain)),
                  parameters);
    } catch (CertificateException e) {
      throw e;
    } catch (GeneralSecurityException e) {
      throw new CertificateException(e);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String keyType)
      throws CertificateException {
    throw new CertificateException("only for clients");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return hosts.getAcceptedIssuers();
  }
}
