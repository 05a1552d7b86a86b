package vmft.tls;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import vmft.core.Daemon;
import vmft.core.TimeLimit;

/**
 * The connections to one server that have not sent a valid message yet. With TLS, such a message
 * also proves that the client has a certificate.
 *
 * <p>Strangers can open any number of connections. So a server keeps only {@link #MAX} newcomers,
 * and each for a limited time. When there are too many, the host with the most of them loses its
 * oldest one. A flood therefore displaces itself, and others can still connect.
 *
 * <p>Thread-safe.
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
public final class Newcomers {
  /**
   * Bounds memory and file descriptors. Even a flood of 10,000 connections a second leaves each of
   * them 50 ms to speak.
   */
  public static final int MAX = 500;

  /** Clients send their first message immediately. This allows for TLS between busy hosts. */
  public static final Duration TIMEOUT = TimeLimit.ofSeconds(10);

  private static final int REPORTS_PER_MINUTE = 10;

  private final long timeoutNanos;

  /** The connections by their client's address, oldest first. */
  private final Map<InetSocketAddress, Newcomer> newcomers = new LinkedHashMap<>();

  private final Map<InetAddress, Integer> newcomersOfHost = new HashMap<>();
  private boolean sweeping;
  private long minute;
  private int reports;

  private record Newcomer(Runnable close, long sinceNanos) {}

  /**
   * @param timeout after which silent connections are closed, roughly
   */
  public Newcomers(Duration timeout) {
    timeoutNanos = timeout.toNanos();
  }

  /** Adds a connection that a server has just accepted. */
  public void add(Channel connection) {
    InetSocketAddress client = (InetSocketAddress) connection.remoteAddress();
    Runnable close =
        () -> {
          var _ = connection.close();
        };
    if (client == null) { // it has already disconnected
      close.run();
      return;
    }
    add(client, close);
    connection.closeFuture().addListener(closed -> forget(client, close));
  }

  /**
   * Adds a connection that a server with another copy of Netty has accepted. Call {@link #forget}
   * when it is closed.
   *
   * @param close closes the connection; called on any thread
   */
  public void add(InetSocketAddress client, Runnable close) {
    Newcomer displaced = null;
    synchronized (this) {
      remove(client); // the client has reset that connection and opened another one
      newcomers.put(client, new Newcomer(close, System.nanoTime()));
      newcomersOfHost.merge(client.getAddress(), 1, Integer::sum);
      if (newcomers.size() > MAX) {
        displaced = removeOldestOfBusiestHost();
      }
      if (!sweeping) {
        sweepLater();
      }
    }
    if (displaced != null) {
      displaced.close.run();
    }
  }

  private Newcomer removeOldestOfBusiestHost() {
    int most = Collections.max(newcomersOfHost.values());
    InetSocketAddress oldest =
        newcomers.keySet().stream()
            .filter(client -> newcomersOfHost.get(client.getAddress()) == most)
            .findFirst()
            .orElseThrow();
    return remove(oldest);
  }

  /** The client has sent a valid message, so its connection may stay. */
  public void admit(Channel connection) {
    admit((InetSocketAddress) connection.remoteAddress());
  }

  /** See {@link #admit(Channel)}. */
  public synchronized void admit(InetSocketAddress client) {
    remove(client);
  }

  /** The connection is closed. The client may have opened another one from the same address. */
  public synchronized void forget(InetSocketAddress client, Runnable close) {
    Newcomer newcomer = newcomers.get(client);
    if (newcomer != null && newcomer.close == close) {
      remove(client);
    }
  }

  /** Whether one more line about strangers may be logged. A flood must not fill the disk. */
  public synchronized boolean mayReport() {
    long now = TimeUnit.NANOSECONDS.toMinutes(System.nanoTime());
    if (now != minute) {
      minute = now;
      reports = 0;
    }
    return reports++ < REPORTS_PER_MINUTE;
  }

  private Newcomer remove(InetSocketAddress client) {
    Newcomer removed = newcomers.remove(client);
    if (removed != null) {
      newcomersOfHost.computeIfPresent(client.getAddress(), (host, n) -> n == 1 ? null : n - 1);
    }
    return removed;
  }

  /** One timer for all. A timer for each would keep connections in memory that are closed. */
  private void sweepLater() {
    sweeping = true;
    CompletableFuture.delayedExecutor(
            timeoutNanos / 4, TimeUnit.NANOSECONDS, Daemon.executor("newcomers"))
        .execute(this::sweep);
  }

  private void sweep() {
    List<Newcomer> overdue = new ArrayList<>();
    synchronized (this) {
      long latest = System.nanoTime() - timeoutNanos;
      for (InetSocketAddress client : List.copyOf(newcomers.keySet())) {
        if (newcomers.get(client).sinceNanos - latest <= 0) {
          overdue.add(remove(client));
        }
      }
      sweeping = false;
      if (!newcomers.isEmpty()) {
        sweepLater();
      }
    }
    overdue.forEach(newcomer -> newcomer.close.run());
  }
}
