package vmft.console.netty;

import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import vmft.console.ConsoleMessage;
import vmft.console.ConsoleMessage.Answer;
import vmft.console.ConsoleMessage.Output;
import vmft.console.ConsoleSession;
import vmft.net.netty.LengthPrefixCodec;
import vmft.net.netty.ReconnectingClient;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/** A console connected to all replicas of a machine at once. Thread-safe. */
public final class ConsoleClient implements AutoCloseable {
  private final EventLoopGroup thread = Sockets.thread("console");
  private final ConsoleSession session = new ConsoleSession();
  private final List<ReconnectingClient> replicas = new CopyOnWriteArrayList<>();

  /** Those of them that are connected again when they fail. */
  private final List<ReconnectingClient> followed = new ArrayList<>();

  private final TlsSettings tls;
  private final Listener listener;
  private long acceptedReported;
  private volatile String lastFailure = "no answer";

  /** Callbacks on the client's thread; must not block. */
  public interface Listener {
    /** New output. */
    void onOutput(byte[] bytes);

    /** Output was lost because no replica had stored it long enough. */
    void onMissed(long bytes);

    /** Input now goes to this replica. */
    void onLive(InetSocketAddress replica);

    /** This user is an observer: what they type is discarded. Called once. */
    void onReadOnly();

    /** The machine accepted this many more of the typed bytes, or they were discarded. */
    void onAccepted(int bytes);

    /** The first replica was reached, or the last one lost. */
    void onReachable(boolean reachable);

    /** The machine is switched off and all its output was shown. */
    void onMachineOff();
  }

  private ConsoleClient(List<InetSocketAddress> addresses, TlsSettings tls, Listener listener) {
    this.listener = listener;
    this.tls = tls;
    addresses.forEach(this::add);
  }

  static LengthPrefixCodec codec() {
    return new LengthPrefixCodec(1, ConsoleMessage.MAX_BYTES);
  }

  /**
   * Starts to connect to all replicas and returns at once.
   *
   * @param tls decides which connections are encrypted
   */
  public static ConsoleClient attach(
      List<InetSocketAddress> replicas, TlsSettings tls, Listener listener) {
    return attach(replicas, tls, listener, ConsoleMessage.Attach.EVERYTHING);
  }

  /** The same for a user who has seen the output before an offset. */
  public static ConsoleClient attach(
      List<InetSocketAddress> replicas, TlsSettings tls, Listener listener, long from) {
    ConsoleClient client = new ConsoleClient(replicas, tls, listener);
    client.session.startAt(from);
    client.thread.execute(() -> client.replicas.forEach(ReconnectingClient::connect));
    return client;
  }

  /** Attaches to these replicas from now on, for a machine that has got a new backup. */
  public void follow(List<InetSocketAddress> present) {
    thread.execute(() -> {
      Set<InetSocketAddress> missing = new LinkedHashSet<>(present);
      for (ReconnectingClient replica : List.copyOf(followed)) {
        if (!missing.remove(replica.server())) {
          followed.remove(replica);
          replica.close();
          session.onDisconnected(replicas.indexOf(replica));
        }
      }
      missing.forEach(address -> add(address).connect());
    });
  }

  private ReconnectingClient add(InetSocketAddress address) {
    ReconnectingClient replica =
        new ReconnectingClient(
            thread, address, tls, ConsoleClient::codec, new Replica(replicas.size()));
    replicas.add(replica);
    followed.add(replica);
    return replica;
  }

  /** The offset after the output that was shown. Only after {@link #close}. */
  public long shownEnd() {
    return session.attach().from();
  }

  /** Why a connection failed last, in one line. */
  public String lastFailure() {
    return lastFailure;
  }

  /** Sends these bytes to the machine as soon as it is live and has room for them. */
  public void type(byte[] bytes) {
    thread.execute(() -> {
      session.onTyped(bytes);
      reportAccepted();
      sendInput();
    });
  }

  private void reportAccepted() {
    long accepted = session.accepted() - acceptedReported;
    if (accepted > 0) {
      acceptedReported += accepted;
      listener.onAccepted((int) accepted);
    }
  }

  private void sendInput() {
    session
        .live()
        .ifPresent(live ->
            session.nextInput().ifPresent(input -> replicas.get(live).send(input.encode())));
  }

  @Override
  public void close() {
    replicas.forEach(ReconnectingClient::close);
    Sockets.stop(thread);
  }

  /** The connection to one replica. */
  private final class Replica implements ReconnectingClient.Listener {
    private final int number;

    Replica(int number) {
      this.number = number;
    }

    @Override
    public void onConnected() {
      replicas.get(number).send(session.attach().encode());
    }

    @Override
    public void onMessage(byte[] bytes) {
      ConsoleMessage message = ConsoleMessage.decode(bytes);
      switch (message) {
        case Output output -> onOutput(output);
        case ConsoleMessage.State state -> onState(state);
        case Answer answer -> session.onAnswer(number, answer);
        default -> {}
      }
      reportAccepted();
      sendInput();
    }

    private void onOutput(Output output) {
      byte[] fresh = session.onOutput(output.offset(), output.bytes());
      long missed = session.takeMissed();
      if (missed > 0) {
        listener.onMissed(missed);
      }
      if (fresh.length > 0) {
        listener.onOutput(fresh);
      }
    }

    private void onState(ConsoleMessage.State message) {
      boolean first = !session.isConnected();
      boolean mayType = !session.isReadOnly();
      if (session.onState(number, message.state())) {
        listener.onLive(replicas.get(number).server());
      }
      if (mayType && session.isReadOnly()) {
        listener.onReadOnly();
      }
      if (first) {
        listener.onReachable(true);
      }
      if (session.isMachineOff()) {
        listener.onMachineOff();
      }
    }

    @Override
    public void onUnreachable(String reason) {
      lastFailure = reason;
      boolean before = session.isConnected();
      session.onDisconnected(number);
      if (before && !session.isConnected()) {
        listener.onReachable(false);
      }
      sendInput();
    }
  }
}
