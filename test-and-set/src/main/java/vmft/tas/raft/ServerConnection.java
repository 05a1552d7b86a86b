package vmft.tas.raft;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import vmft.core.Daemon;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tls.Newcomers;
import vmft.tls.Owner;
import vmft.tls.TlsSettings;

/**
 * One connection to one server, which carries {@link Frame frames}. A thread of its own connects,
 * and then receives the answers. A broken or silent connection ends for good. Thread-safe.
 */
final class ServerConnection implements AutoCloseable {

  private final long createdAt = System.nanoTime();
  private final Socket socket = new Socket(Proxy.NO_PROXY);
  private final Duration timeout;
  private final Connection patience;
  private final AtomicInteger ids = new AtomicInteger();
  private final Map<Integer, CompletableFuture<Frame>> pending = new ConcurrentHashMap<>();

  /** The stream to the server, or null until the server has greeted. */
  private volatile OutputStream out;

  /** Why the connection has ended, or null while it lasts. */
  private volatile IOException end;

  /** The requests that wait for the greeting, by their ids. Also the lock for writing. */
  private final Map<Integer, byte[]> unsent = new ConcurrentHashMap<>();

  /**
   * @param timeout of each request
   */
  ServerConnection(Member server, boolean encrypted, TlsSettings tls, Duration timeout) {
    this.timeout = timeout;
    this.patience = new Connection(timeout);
    Daemon.start("test-and-set-" + server.id(), () -> receive(server, encrypted, tls));
  }

  private void receive(Member server, boolean encrypted, TlsSettings tls) {
    try {
      socket.setTcpNoDelay(true);
      InetSocketAddress address = new InetSocketAddress(server.host(), server.port());
      socket.connect(address);
      if (!encrypted && tls.isOnlyForOwner(address)) {
        Owner.requireServer(address, socket.getLocalSocketAddress());
      }
      Socket stream = encrypted ? tls.encrypt(socket, server.host(), Frame.PROTOCOL) : socket;
      stream.getOutputStream().write(ByteBuffer.allocate(4).putInt(Frame.HELLO).array());
      DataInputStream in = new DataInputStream(new BufferedInputStream(stream.getInputStream()));
      requireHello(in.readInt());
      patience.onAnswer();
      synchronized (unsent) {
        out = stream.getOutputStream();
      }
      unsent.forEach(this::write);
      while (true) {
        Frame answer = Frame.read(in);
        patience.onAnswer();
        CompletableFuture<Frame> request = pending.get(answer.id());
        if (request != null) {
          request.complete(answer);
        }
      }
    } catch (IOException e) {
      end(e);
    } catch (RuntimeException e) {
      end(new IOException(e.getMessage(), e));
    }
  }

  private static void requireHello(int found) throws IOException {
    if (found != Frame.HELLO) {
      throw new ProtocolException(
          "expected the greeting of an arbiter, found %08x".formatted(found));
    }
  }

  /**
   * Sends a request. It blocks only while the server reads nothing, until the connection ends.
   *
   * @return fails with a {@link TimeoutException}, or with the reason why the connection has ended
   */
  CompletableFuture<Frame> send(byte kind, UUID group, byte[] body) {
    return send(kind, group, body, Duration.ZERO);
  }

  /** Sends a request that the server may hold back for some time, which extends the timeout. */
  CompletableFuture<Frame> send(byte kind, UUID group, byte[] body, Duration held) {
    int id = ids.incrementAndGet();
    long began = System.nanoTime() + held.toNanos();
    CompletableFuture<Frame> answer = new CompletableFuture<>();
    pending.put(id, answer);
    var _ =
        answer
            .orTimeout(timeout.plus(held).toNanos(), TimeUnit.NANOSECONDS)
            .whenComplete((frame, failure) -> {
              pending.remove(id);
              unsent.remove(id);
              if (failure instanceof TimeoutException
                  && !isGreeting()
                  && patience.onTimeout(began, System.nanoTime())) {
                end(new IOException("it does not answer"));
              }
            });
    if (end == null) {
      write(id, new Frame(id, kind, group, body).encode());
    } else {
      answer.completeExceptionally(end);
    }
    return answer;
  }

  private void write(int id, byte[] request) {
    try {
      synchronized (unsent) {
        if (out == null) {
          unsent.put(id, request);
        } else {
          out.write(request);
        }
      }
    } catch (IOException e) {
      end(e);
    }
  }

  /** The server's host is up, so it is probably overloaded. A new handshake would add to that. */
  private boolean isGreeting() {
    return socket.isConnected()
        && out == null
        && System.nanoTime() - createdAt < Newcomers.TIMEOUT.toNanos();
  }

  boolean isOpen() {
    return out != null && end == null;
  }

  /** Whether it has ended, and was opened at least this long ago. */
  boolean hasEnded(Duration age) {
    return end != null && System.nanoTime() - createdAt >= age.toNanos();
  }

  private void end(IOException cause) {
    synchronized (this) {
      end = end == null ? cause : end;
    }
    try {
      socket.close(); // never blocks, unlike the socket of TLS
    } catch (IOException e) {
      // It is closed anyway.
    }
    pending.values().forEach(request -> request.completeExceptionally(end));
  }

  @Override
  public void close() {
    end(new IOException("the client is closed"));
  }
}
