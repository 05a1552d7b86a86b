package vmft.nbd.client;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.nbd.client.ClientRequest.Operation;
import vmft.nbd.client.ClientState.Kind;
import vmft.nbd.wire.ChunkPayload.Extent;
import vmft.nbd.wire.NbdError;

/**
 * The decisions of the client, without sockets, threads or clocks: what to send and repeat, what an
 * answer means, when to give up a connection. Times are in {@link System#nanoTime}. Only {@link
 * #state} and {@link #info} may be called from other threads.
 *
 * <p>A request is answered by the storage or not at all:
 *
 * <ul>
 *   <li>After a lost connection, the client reconnects after 0 ms, 20 ms and so on, up to 1 s, and
 *       repeats all unanswered requests in order. It also reconnects if the server is silent for 30
 *       s while requests are pending.
 *   <li>It stops permanently if the disk is owned in a later term.
 *   <li>It refuses to continue if the export has changed its size or lost a feature.
 *   <li>For a server without TRIM or WRITE_ZEROES, it skips TRIM, and writes zeros as data.
 * </ul>
 */
public final class ClientCore {
  /** Number of timeouts after which a request is overdue although others are answered. */
  private static final int TIMEOUTS_IF_OTHERS_ANSWERED = 8;

  private static final int MAX_DOUBLINGS = 6;
  private static final int TICKS_PER_TIMEOUT = 8;

  private final ClientSettings settings;
  private final Consumer<ClientState> listener;
  private final Pipeline requests;
  private final Pipeline repeats;
  private final UnflushedWrites unflushed = new UnflushedWrites();
  private volatile ClientState state;
  private volatile int pending;
  private volatile ExportInfo info;
  private Link link;
  private boolean anonymous;
  private boolean reopening;
  private BlockClient.OpenCallback openCallback;

  /** Whether the flush that must precede {@link #openCallback} is queued or in flight. */
  private boolean confirming;

  /** No kept write was answered earlier. */
  private long unflushedSince;

  /** A flush that the client issued on its own; null if there is none. */
  private ClientRequest ownFlush;

  /** Failure of a flush that no caller asked for; reported by the caller's next flush. */
  private NbdError unreportedFailure = NbdError.OK;

  private long pauseNanos;
  private long lastReplyNanos;
  private int timeoutsInARow;

  /** A connection whose handshake is complete. */
  public interface Link {
    void send(long cookie, ClientRequest request);

    /** Transmits what was sent so far. */
    void flush();
  }

  /**
   * @param listener called on the client's thread when kind or reason of the state change
   */
  public ClientCore(ClientSettings settings, Consumer<ClientState> listener, long nowNanos) {
    this.settings = settings;
    this.listener = listener;
    this.lastReplyNanos = nowNanos;
    this.state = new ClientState(Kind.STALLED, nowNanos, "not connected yet", 0);
    this.requests = new Pipeline(settings.maxInFlightBytes());
    this.repeats = new Pipeline(settings.maxInFlightBytes());
  }

  public ClientState state() {
    ClientState current = state;
    return new ClientState(current.kind(), current.sinceNanos(), current.why(), pending);
  }

  /** The export as last opened; null before the first opening. */
  public ExportInfo info() {
    return info;
  }

  private void become(Kind kind, String why, long nowNanos) {
    boolean sameKind = state.kind() == kind;
    if (sameKind && state.why().equals(why)) {
      return;
    }
    state = new ClientState(kind, sameKind ? state.sinceNanos() : nowNanos, why, pending);
    listener.accept(state);
  }

  // ---- calls -----------------------------------------------------------------------------------

  public void submit(List<ClientRequest> added, long nowNanos) {
    if (state.kind() != Kind.SHUT_OUT && state.kind() != Kind.CLOSED) {
      requests.add(added);
      pump(nowNanos);
    }
  }

  /** Creates a caller's flush. */
  public ClientRequest flush(BlockClient.IoCallback done) {
    return ClientRequest.flush((status, data, extents) -> {
      NbdError result = status == NbdError.OK ? unreportedFailure : status;
      unreportedFailure = NbdError.OK;
      done.onDone(result);
    });
  }

  /** The export is opened without a holder. */
  public void openAnonymously() {
    anonymous = true;
  }

  /** Drops all requests; the next opening is for another holder and answers the callback. */
  public void reopen(BlockClient.OpenCallback done, String why, long nowNanos) {
    reset();
    anonymous = false;
    reopening = true;
    openCallback = done;
    pauseNanos = 0;
    become(Kind.OPENING, why, nowNanos);
  }

  public void close(long nowNanos) {
    reset();
    openCallback = null;
    become(Kind.CLOSED, "closed", nowNanos);
  }

  private void reset() {
    link = null;
    requests.clear();
    repeats.clear();
    unflushed.clear();
    confirming = false;
    ownFlush = null;
    unreportedFailure = NbdError.OK;
    pending = 0;
  }

  // ---- connections -----------------------------------------------------------------------------

  /** The pause before the next attempt to connect. It grows until the server answers a request. */
  public long nextPauseNanos() {
    long pause = pauseNanos;
    pauseNanos =
        Math.min(
            settings.maxPause().toNanos(),
            Math.max(settings.firstPause().toNanos(), 2 * pauseNanos));
    return pause;
  }

  /**
   * The server opened the export.
   *
   * @return why the connection must be given up, if this is no longer the same export
   */
  public Optional<String> onOpened(Link newLink, ExportInfo found, long nowNanos) {
    if (info != null) {
      Optional<String> mismatch =
          reopening ? info.sizeMismatch(found) : info.mismatch(found, anonymous);
      if (mismatch.isPresent()) {
        return mismatch;
      }
    }
    info = found;
    link = newLink;
    reopening = false;
    repeats.add(unflushed.asRequests((status, data, extents) -> keepFailure(status)));
    confirmOpening();
    become(Kind.CONNECTED, "", nowNanos);
    pump(nowNanos);
    return Optional.empty();
  }

  /**
   * Flushes before a reopening is confirmed. The new holder relies on writes that were answered to
   * its predecessor, but cannot repeat them.
   */
  private void confirmOpening() {
    if (openCallback == null || confirming) {
      return; // an unanswered flush is already queued again
    }
    if (info.canFlush()) {
      confirming = true;
      requests.addFirst(ClientRequest.flush((status, data, extents) -> confirm(status)));
    } else {
      confirm(NbdError.OK);
    }
  }

  private void confirm(NbdError status) {
    confirming = false;
    keepFailure(status);
    BlockClient.OpenCallback done = openCallback;
    openCallback = null;
    done.onOpened(info);
  }

  private void keepFailure(NbdError status) {
    if (status != NbdError.OK) {
      unreportedFailure = status;
    }
  }

  /** The connection broke, or an attempt to connect failed. */
  public void onLost(String why, long nowNanos) {
    link = null;
    requests.requeueInFlight();
    if (ownFlush != null) {
      requests.moveToFront(ownFlush); // writes may wait for it, so it must not wait for them
    }
    repeats.clear();
    become(Kind.STALLED, why, nowNanos);
  }

  /** The server refuses the client permanently. */
  public void onShutOut(String why, long nowNanos) {
    BlockClient.OpenCallback done = openCallback;
    reset();
    openCallback = null;
    become(Kind.SHUT_OUT, why, nowNanos);
    if (done != null) {
      done.onRefused(why);
    }
  }

  // ---- answers ---------------------------------------------------------------------------------

  public Optional<ClientRequest> inFlight(long cookie) {
    return stage().inFlight(cookie);
  }

  /**
   * The server answered a request that is {@link #inFlight}.
   *
   * @return why the connection must be given up, if the storage did not answer
   */
  public Optional<String> onReply(
      long cookie, NbdError error, byte[] data, Map<String, List<Extent>> extents, long nowNanos) {
    ClientRequest request = stage().inFlight(cookie).orElseThrow();
    lastReplyNanos = nowNanos;
    pauseNanos = 0;
    if (error == NbdError.ESHUTDOWN) {
      return Optional.of("the server is shutting down");
    }
    if (error == NbdError.EPERM && info.fenced() && request.firstRefusal()) {
      // Probably fenced off; reconnecting tells.
      return Optional.of("the server refused a " + request.operation());
    }
    settle(request, cookie, error, nowNanos);
    request.answer(error, data, extents);
    flushIfNeeded(nowNanos);
    pump(nowNanos);
    return Optional.empty();
  }

  private void settle(ClientRequest request, long cookie, NbdError status, long nowNanos) {
    boolean repeated = repeating();
    if (!repeated) {
      timeoutsInARow = 0;
    }
    stage().answered(cookie);
    if (request.operation() == Operation.FLUSH) {
      unflushed.onFlushed(request.coveredAnswer());
      unflushedSince = request.sentAtNanos();
    } else if (!repeated
        && status == NbdError.OK
        && info.canFlush()
        && request.operation().modifies()) {
      unflushedSince = unflushed.isEmpty() ? nowNanos : unflushedSince;
      unflushed.onAnswered(request);
    }
  }

  private void flushIfNeeded(long nowNanos) {
    boolean old =
        !unflushed.isEmpty() && nowNanos - unflushedSince >= settings.maxUnflushedTime().toNanos();
    if (ownFlush == null && (old || unflushed.bytes() >= settings.maxUnflushedBytes())) {
      ownFlush =
          ClientRequest.flush((status, data, extents) -> {
            ownFlush = null;
            keepFailure(status);
          });
      requests.addFirst(ownFlush);
    }
  }

  // ---- sending ---------------------------------------------------------------------------------

  /** Repeated writes go first; new requests wait for them. */
  private Pipeline stage() {
    return repeating() ? repeats : requests;
  }

  private boolean repeating() {
    return !repeats.isEmpty();
  }

  private void pump(long nowNanos) {
    pending = requests.size();
    if (link == null) {
      return;
    }
    for (Optional<ClientRequest> next = next(); next.isPresent(); next = next()) {
      ClientRequest request = next.get();
      request.cover(unflushed.lastAnswer());
      link.send(stage().send(nowNanos), request);
    }
    link.flush();
  }

  private Optional<ClientRequest> next() {
    return repeating() ? repeats.next() : requests.next().filter(it -> !mustWaitForFlush(it));
  }

  /** Bounds the memory for unflushed writes at twice the size that triggers a flush. */
  private boolean mustWaitForFlush(ClientRequest request) {
    return request.operation().modifies() && unflushed.bytes() >= 2L * settings.maxUnflushedBytes();
  }

  /** How often to call {@link #onTick}. */
  public long tickNanos() {
    return Math.min(
        settings.requestTimeout().toNanos() / TICKS_PER_TIMEOUT,
        settings.maxUnflushedTime().toNanos() / 2);
  }

  /**
   * Flushes kept writes that are old, and checks for requests that time out. The timeout doubles
   * each time in a row, so that a slow server eventually makes progress.
   *
   * @return why the connection must be given up
   */
  public Optional<String> onTick(long nowNanos) {
    flushIfNeeded(nowNanos);
    pump(nowNanos);
    long timeout = settings.requestTimeout().toNanos() << timeoutsInARow;
    boolean silent = nowNanos - lastReplyNanos > timeout;
    long limit = silent ? timeout : TIMEOUTS_IF_OTHERS_ANSWERED * timeout;
    Optional<ClientRequest> found = stage().sentBefore(nowNanos - limit);
    if (found.isPresent()) {
      timeoutsInARow = Math.min(timeoutsInARow + 1, MAX_DOUBLINGS);
    }
    return found.map(request ->
        "no answer to a %s within %.1f s"
            .formatted(request.operation(), (nowNanos - request.sentAtNanos()) / 1e9));
  }
}
