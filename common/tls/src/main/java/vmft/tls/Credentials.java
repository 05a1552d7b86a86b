package vmft.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A host's certificate, key and authorities. Each handshake looks at their files, because replicas
 * run for longer than a certificate is valid. While the files are unusable, as in the middle of a
 * renewal, the last usable ones stay in effect. Thread-safe.
 */
final class Credentials {
  private static final Pattern KEY =
      Pattern.compile("-BEGIN PRIVATE KEY-+([A-Za-z0-9+/=\\s]+)-+END PRIVATE KEY-");
  private static final char[] NO_PASSWORD = {};

  private final Path authoritiesFile;
  private final Path certificateFile;
  private final Path keyFile;

  /** The three texts as last read, whether or not they were usable. */
  private List<String> texts = List.of();

  private volatile Loaded loaded;

  private record Loaded(
      List<X509Certificate> chain, X509ExtendedKeyManager keys, X509ExtendedTrustManager trust) {}

  Credentials(Path authorities, Path certificate, Path key)
      throws IOException, GeneralSecurityException {
    authoritiesFile = authorities;
    certificateFile = certificate;
    keyFile = key;
    load();
  }

  private synchronized Loaded renewed() {
    try {
      load();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      // The metric of the certificate's end shows that the renewal has had no effect.
    }
    return loaded;
  }

  private void load() throws IOException, GeneralSecurityException {
    List<String> found = List.of(read(authoritiesFile), read(certificateFile), read(keyFile));
    if (found.equals(texts)) {
      return;
    }
    texts = found;
    List<X509Certificate> chain = certificates(found.get(1), certificateFile);
    KeyStore own = emptyStore();
    if (chain.isEmpty()) {
      throw new CertificateException(certificateFile + " contains no certificate");
    }
    PrivateKey key = key(found.get(2), chain.get(0));
    if (loaded != null) {
      requirePair(key, chain.get(0));
    }
    own.setKeyEntry("own", key, NO_PASSWORD, chain.toArray(X509Certificate[]::new));
    KeyStore trusted = emptyStore();
    for (X509Certificate authority : certificates(found.get(0), authoritiesFile)) {
      trusted.setCertificateEntry(Integer.toString(trusted.size()), authority);
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(own, NO_PASSWORD);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    loaded =
        new Loaded(
            chain,
            (X509ExtendedKeyManager) keys.getKeyManagers()[0],
            (X509ExtendedTrustManager) trust.getTrustManagers()[0]);
  }

  private static String read(Path file) throws IOException {
    return Files.readString(file, ISO_8859_1);
  }

  /**
   * Returns an empty key store that stays in memory. It is of the type JKS, because PKCS #12 would
   * take tenths of a second to encrypt the key.
   */
  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  private static List<X509Certificate> certificates(String pem, Path file)
      throws CertificateException {
    if (!pem.contains("-END CERTIFICATE-")) {
      throw new CertificateException(file + " contains no certificate");
    }
    String[] blocks = pem.split("(?=-----BEGIN CERTIFICATE-)", -1);
    List<X509Certificate> found = new ArrayList<>();
    for (String block : blocks) { // other text may stand between them
      if (block.startsWith("-----BEGIN CERTIFICATE-")) {
        found.add(
            (X509Certificate)
                CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(block.getBytes(ISO_8859_1))));
      }
    }
    return List.copyOf(found);
  }

  private PrivateKey key(String pem, X509Certificate owner) throws GeneralSecurityException {
    Matcher block = KEY.matcher(pem);
    if (!block.find()) {
      throw new GeneralSecurityException(keyFile + " contains no such private key");
    }
    return KeyFactory.getInstance(owner.getPublicKey().getAlgorithm())
        .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(block.group(1))));
  }

  /** A renewal replaces one file after the other. */
  private static void requirePair(PrivateKey key, X509Certificate owner)
      throws GeneralSecurityException {
    Signature signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "EC" -> "SHA256withECDSA";
              case "RSA" -> "SHA256withRSA";
              default -> key.getAlgorithm();
            });
    signature.initSign(key);
    byte[] signed = signature.sign();
    signature.initVerify(owner.getPublicKey());
    if (!signature.verify(signed)) {
      throw new GeneralSecurityException("the key belongs to another certificate");
    }
  }

  /** What the next handshake shows: the certificate, then intermediate authorities. */
  List<X509Certificate> chain() {
    return renewed().chain();
  }

  /** Choosing an alias is the first step of a handshake. */
  final class Keys extends X509ExtendedKeyManager {
    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
      return renewed().keys().chooseEngineClientAlias(types, issuers, engine);
    }

    @Override
    public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
      return renewed().keys().chooseEngineServerAlias(type, issuers, engine);
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return renewed().keys().chooseClientAlias(types, issuers, socket);
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return renewed().keys().chooseServerAlias(type, issuers, socket);
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return loaded.keys().getClientAliases(type, issuers);
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return loaded.keys().getServerAliases(type, issuers);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return loaded.keys().getCertificateChain(alias);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return loaded.keys().getPrivateKey(alias);
    }
  }

  final class Trust extends X509ExtendedTrustManager {
    private final BooleanSupplier connects;

    Trust(BooleanSupplier connects) {
      this.connects = connects;
    }

    private X509ExtendedTrustManager ofServers() throws CertificateException {
      if (!connects.getAsBoolean()) {
        throw new CertificateException("this process may not connect now");
      }
      return renewed().trust();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      renewed().trust().checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      renewed().trust().checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      renewed().trust().checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      ofServers().checkServerTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      ofServers().checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      ofServers().checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return renewed().trust().getAcceptedIssuers();
    }
  }
}
