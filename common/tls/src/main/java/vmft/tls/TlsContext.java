package vmft.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManager;

/**
 * The JDK's TLS for one end of connections. Netty's own context would first read the system's
 * authorities and try out a key store, which takes a short command a tenth of its time.
 */
public final class TlsContext extends SslContext {
  /**
   * A JVM with only its quick compiler lacks the AES instructions. ChaCha20 is five times as fast
   * there.
   */
  private static final List<String> CIPHERS =
      System.getProperty("java.vm.info", "").contains("emulated-client")
          ? List.of(
              "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384")
          : List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384");

  private final SSLContext context;
  private final boolean client;
  private final boolean demandsCertificate;

  /**
   * @param keys null for a client that shows no certificate
   * @param trust null for a server that admits all clients, or a client that trusts the system
   */
  TlsContext(boolean client, KeyManager keys, TrustManager trust) throws GeneralSecurityException {
    this.client = client;
    this.demandsCertificate = !client && trust != null;
    context = SSLContext.getInstance("TLS");
    context.init(
        keys == null ? null : new KeyManager[] {keys},
        trust == null ? null : new TrustManager[] {trust},
        null);
  }

  public SSLContext context() {
    return context;
  }

  /** Returns the parameters for a new engine or socket. */
  SSLParameters parameters() {
    SSLParameters parameters =
        new SSLParameters(
            cipherSuites().toArray(String[]::new), new String[] {TlsSettings.PROTOCOL});
    parameters.setUseCipherSuitesOrder(true);
    parameters.setNeedClientAuth(demandsCertificate);
    parameters.setEndpointIdentificationAlgorithm(client ? "HTTPS" : null);
    return parameters;
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator buffers) {
    return newEngine(buffers, null, -1);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator buffers, String host, int port) {
    SSLEngine engine = context.createSSLEngine(host, port);
    engine.setUseClientMode(client);
    engine.setSSLParameters(parameters());
    return engine;
  }

  @Override
  public boolean isClient() {
    return client;
  }

  @Override
  public List<String> cipherSuites() {
    return CIPHERS;
  }

  @Override
  public SSLSessionContext sessionContext() {
    return client ? context.getClientSessionContext() : context.getServerSessionContext();
  }

  @Override
  @SuppressWarnings("deprecation") // Netty still demands it
  public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return List::of;
  }
}
