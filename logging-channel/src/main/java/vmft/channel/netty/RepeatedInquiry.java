package vmft.channel.netty;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import vmft.channel.Frames;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.Message.Question;
import vmft.core.Daemon;
import vmft.tls.Newcomers;
import vmft.tls.TlsSettings;

/**
 * Asks replicas questions that change nothing, and keeps each connection for the next one. A TLS
 * handshake costs both ends far more than such an answer. Thread-safe.
 */
public final class RepeatedInquiry implements LogChannel.Listener {
  /** How long an unused connection is kept. The replica would close a silent one later. */
  private static final Duration KEPT = Newcomers.TIMEOUT.dividedBy(2);

  /** A new connection shows whether the replica still accepts one, and has a valid certificate. */
  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  /**
   * @param lane the id of a thread that has a connection of its own; otherwise 0
   */
  private record Peer(HostAndPort replica, TlsSettings tls, long lane) {}

  private record Ask(
      String subject,
      Duration patience,
      Duration silence,
      int maxBytes,
      String opener,
      boolean mayStart) {}

  /** One wait for the next question. */
  private record Pause(RepeatedInquiry connection, long sinceNanos) {}

  private static final Map<Peer, Pause> UNUSED = new ConcurrentHashMap<>();
  private static final ScheduledExecutorService TIMER =
      Executors.newSingleThreadScheduledExecutor(Daemon.threads("kept-connections"));

  private final Peer peer;
  private final ChannelClient client;
  private final long createdNanos = System.nanoTime();

  /** Null before the first question, like the next one. */
  private LogChannel channel;

  private volatile Inquiry last;

  private RepeatedInquiry(Peer peer) {
    this.peer = peer;
    this.client = new ChannelClient(peer.tls);
  }

  /**
   * Asks for a short text. The replica may get the question twice.
   *
   * @param patience how long to wait for the connection, unless it is refused, and for the answer
   * @throws IOException with one line if there is no answer
   */
  public static String ask(HostAndPort replica, TlsSettings tls, String subject, Duration patience)
      throws IOException {
    Ask ask = new Ask(subject, patience, patience, Inquiry.MAX_TEXT_BYTES, null, false);
    return new String(ask(new Peer(replica, tls, 0), ask), UTF_8);
  }

  /**
   * The same for threads that each ask for much data.
   *
   * @param patience how long to retry the connection
   * @param silence how long to wait for the answer
   */
  public static byte[] askBytes(
      HostAndPort replica,
      TlsSettings tls,
      String subject,
      Duration patience,
      Duration silence,
      int maxBytes)
      throws IOException {
    return askBytes(replica, tls, subject, patience, silence, maxBytes, null);
  }

  /**
   * The same for a subject that may be too long for the first frame of a connection.
   *
   * @param opener a short subject without an effect, which precedes such a one; null for none
   */
  public static byte[] askBytes(
      HostAndPort replica,
      TlsSettings tls,
      String subject,
      Duration patience,
      Duration silence,
      int maxBytes,
      String opener)
      throws IOException {
    Peer peer = new Peer(replica, tls, Thread.currentThread().threadId());
    return ask(peer, new Ask(subject, patience, silence, maxBytes, opener, true));
  }

  /** Closes the kept connections. Java's exit would wait 0.3 s for their threads. */
  public static void closeUnused() {
    UNUSED.forEach((peer, pause) -> {
      if (UNUSED.remove(peer, pause)) {
        pause.connection.client.close();
      }
    });
  }

  private static byte[] ask(Peer peer, Ask ask) throws IOException {
    Pause kept = UNUSED.remove(peer);
    try {
      if (kept != null) {
        return kept.connection.ask(ask);
      }
    } catch (IOException e) {
      if (!(e.getCause() instanceof ExecutionException)) {
        throw e; // it is silent, and the patience is used up
      }
    }
    return new RepeatedInquiry(peer).ask(ask);
  }

  private byte[] ask(Ask ask) throws IOException {
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    last = new Inquiry(answer, ask.maxBytes);
    boolean kept = false;
    try {
      if (channel == null) {
        channel = client.connect(peer.replica, 0, ask.patience, this, ask.mayStart);
        if (ask.opener != null && ask.subject.length() > Frames.MAX_FIRST_PAYLOAD_BYTES / 2) {
          last = new Inquiry(OutputStream.nullOutputStream(), Inquiry.MAX_TEXT_BYTES);
          channel.send(new Question(ask.opener));
          last.await(peer.replica, ask.silence);
          last = new Inquiry(answer, ask.maxBytes);
        }
      } else if (!channel.isOpen()) {
        last.onClosed("it has closed the connection");
      }
      channel.send(new Question(ask.subject));
      last.await(peer.replica, ask.silence);
      kept = keep();
      return answer.toByteArray();
    } finally {
      if (!kept) {
        client.close();
      }
    }
  }

  private boolean keep() {
    Pause pause = new Pause(this, System.nanoTime());
    if (pause.sinceNanos - createdNanos > MAX_AGE.toNanos()
        || UNUSED.putIfAbsent(peer, pause) != null) {
      return false;
    }
    after(
        KEPT,
        () -> {
          if (UNUSED.remove(peer, pause)) {
            client.close();
          }
        });
    return true;
  }

  private static void after(Duration delay, Runnable task) {
    var _ = TIMER.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void onMessage(Message message) {
    last.onMessage(message);
  }

  @Override
  public void onClosed(String reason) {
    last.onClosed(reason);
  }
}
