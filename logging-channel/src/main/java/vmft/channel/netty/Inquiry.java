package vmft.channel.netty;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.Message.Answer;
import vmft.channel.Message.Question;
import vmft.channel.Message.Refusal;
import vmft.tls.TlsSettings;

/** Asks a replica a question without becoming its partner. */
public final class Inquiry implements LogChannel.Listener {
  static final int MAX_TEXT_BYTES = 1 << 20;

  private final OutputStream answer;
  private final long maxBytes;
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private final AtomicLong received = new AtomicLong();

  Inquiry(OutputStream answer, long maxBytes) {
    this.answer = answer;
    this.maxBytes = maxBytes;
  }

  /**
   * Asks for a short text. See {@link #ask(HostAndPort, TlsSettings, String, Duration, Duration,
   * long, OutputStream)}.
   */
  public static String ask(
      HostAndPort replica, TlsSettings tls, String subject, Duration patience, Duration silence)
      throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    ask(replica, tls, subject, patience, silence, MAX_TEXT_BYTES, text);
    return text.toString(UTF_8);
  }

  /**
   * Asks a replica and waits for the whole answer.
   *
   * @param patience how long to retry the connection
   * @param silence how long the connected replica may be silent
   * @param maxBytes the longest acceptable answer
   * @param answer receives the answer on another thread, but not after this method has returned
   * @throws IOException with one line if there is no answer
   */
  public static void ask(
      HostAndPort replica,
      TlsSettings tls,
      String subject,
      Duration patience,
      Duration silence,
      long maxBytes,
      OutputStream answer)
      throws IOException {
    Inquiry inquiry = new Inquiry(answer, maxBytes);
    try (ChannelClient client = new ChannelClient(tls)) {
      client.connect(replica, 0, patience, inquiry).send(new Question(subject));
      inquiry.await(replica, silence);
    }
  }

  /** The cause of the exception is an {@link ExecutionException} unless the replica is silent. */
  void await(HostAndPort replica, Duration silence) throws IOException {
    try {
      await(silence);
    } catch (ExecutionException e) {
      throw new IOException(
          "the replica at %s gave no answer: %s".formatted(replica, e.getCause().getMessage()), e);
    } catch (TimeoutException e) {
      throw new IOException(
          "the replica at %s is silent: expected an answer within %.1f s"
              .formatted(replica, silence.toMillis() / 1e3),
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while asking the replica at " + replica);
    }
  }

  private void await(Duration silence)
      throws ExecutionException, InterruptedException, TimeoutException {
    long before = 0;
    while (true) {
      try {
        end.get(silence.toMillis(), TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException e) {
        if (received.get() == before) {
          throw e;
        }
        before = received.get();
      }
    }
  }

  /** Writes on the network thread, so that a slow disk slows the sender down. */
  @Override
  public void onMessage(Message message) {
    if (message instanceof Refusal refusal) {
      end.completeExceptionally(new IOException(refusal.reason()));
    } else if (message instanceof Answer part && !end.isDone()) {
      take(part);
    } else {
      String found = message.getClass().getSimpleName();
      end.completeExceptionally(new IOException("expected an Answer, found " + found));
    }
  }

  private void take(Answer part) {
    try {
      if (received.addAndGet(part.data().length) > maxBytes) {
        throw new IOException("expected at most " + maxBytes + " bytes, found more");
      }
      answer.write(part.data());
      if (part.last()) {
        end.complete(null);
      }
    } catch (IOException e) {
      end.completeExceptionally(e);
    }
  }

  @Override
  public void onClosed(String reason) {
    String advice = received.get() == 0 ? "; run the same version of vmft on both hosts" : "";
    end.completeExceptionally(new IOException(reason + advice));
  }
}
