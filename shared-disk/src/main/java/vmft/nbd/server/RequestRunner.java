package vmft.nbd.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import vmft.nbd.server.ServerHandshake.Agreement;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.BlockStore.StorageFullException;
import vmft.nbd.store.FrozenViews;
import vmft.nbd.wire.ChunkPayload.BlockStatus;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Request;

/** Checks and executes the requests of a session. Thread-safe. */
public final class RequestRunner {
  private final Session session;
  private final BlockStore store;
  private final Agreement agreement;

  /**
   * The result of a request.
   *
   * @param message explains an error; otherwise empty
   * @param statuses the answer to BLOCK_STATUS
   */
  public record Outcome(NbdError error, String message, List<BlockStatus> statuses) {
    public static final Outcome OK = new Outcome(NbdError.OK, "", List.of());

    public Outcome {
      statuses = List.copyOf(statuses);
    }

    public static Outcome failed(NbdError error, String message) {
      return new Outcome(error, message, List.of());
    }

    public boolean ok() {
      return error == NbdError.OK;
    }
  }

  public RequestRunner(Session session, Agreement agreement) {
    this.session = session;
    this.store = session.store();
    this.agreement = agreement;
  }

  /** Checks a request without blocking; returns the outcome of one that must not be executed. */
  public Optional<Outcome> check(Request request) {
    return check(request, store.bytes(), !session.mayWrite(), agreement);
  }

  /** Applies the rules of the specification's section "Error values". */
  static Optional<Outcome> check(
      Request request, long exportBytes, boolean readOnly, Agreement agreement) {
    int allowedFlags = allowedFlags(request.type(), agreement);
    if (allowedFlags < 0) {
      return refuse(request, NbdError.EINVAL, "the server did not offer this command");
    }
    if ((request.flags() & ~allowedFlags) != 0) {
      return refuse(request, NbdError.EINVAL, "unknown flags %#x".formatted(request.flags()));
    }
    if (readOnly && request.modifies()) {
      return refuse(request, NbdError.EPERM, "the export is read-only");
    }
    if (request.type() == Request.FLUSH) {
      return Optional.empty();
    }
    if (request.offset() < 0 || request.offset() > exportBytes - request.length()) {
      boolean needsSpace =
          request.type() == Request.WRITE || request.type() == Request.WRITE_ZEROES;
      return refuse(
          request,
          needsSpace ? NbdError.ENOSPC : NbdError.EINVAL,
          "expected a range within %d bytes, found %d bytes at %s"
              .formatted(exportBytes, request.length(), Long.toUnsignedString(request.offset())));
    }
    if (request.carriesData() && request.length() > Request.MAX_PAYLOAD) {
      boolean structuredRead = agreement.structured() && request.type() == Request.READ;
      return refuse(
          request,
          structuredRead ? NbdError.EOVERFLOW : NbdError.EINVAL,
          "expected at most %d bytes, found %d".formatted(Request.MAX_PAYLOAD, request.length()));
    }
    return Optional.empty();
  }

  /** The flags that a command supports; negative for an unsupported command. */
  private static int allowedFlags(int type, Agreement agreement) {
    return switch (type) {
      case Request.READ -> Request.FLAG_FUA | (agreement.structured() ? Request.FLAG_DF : 0);
      case Request.WRITE, Request.FLUSH, Request.TRIM -> Request.FLAG_FUA;
      case Request.WRITE_ZEROES -> Request.FLAG_FUA | Request.FLAG_NO_HOLE;
      case Request.BLOCK_STATUS ->
          agreement.contexts().isEmpty() ? -1 : Request.FLAG_FUA | Request.FLAG_REQ_ONE;
      default -> -1;
    };
  }

  private static Optional<Outcome> refuse(Request request, NbdError error, String why) {
    return Optional.of(Outcome.failed(error, request.name() + ": " + why));
  }

  /**
   * Executes a request that arrived at the session and passed {@link #check}.
   *
   * @param data source of a WRITE or destination of a READ
   */
  public Outcome run(Request request, ByteBuffer data) {
    boolean changes = !request.isReadOnly();
    Optional<String> refusal = session.begin(request.name(), changes);
    if (refusal.isPresent()) {
      return Outcome.failed(NbdError.EPERM, refusal.get());
    }
    try {
      return execute(request, data);
    } catch (StorageFullException e) {
      session.onStorageFault(e);
      return Outcome.failed(NbdError.ENOSPC, e.getMessage());
    } catch (IOException e) {
      session.onStorageFault(e);
      return Outcome.failed(NbdError.EIO, String.valueOf(e.getMessage()));
    } finally {
      session.end(changes);
    }
  }

  private Outcome execute(Request request, ByteBuffer data) throws IOException {
    long offset = request.offset();
    long length = request.length();
    FrozenViews views = session.export().views();
    switch (request.type()) {
      case Request.READ -> store.read(offset, data);
      case Request.WRITE -> views.change(offset, length, () -> store.write(offset, data));
      case Request.FLUSH -> {
        store.flush();
        session.onFlushed();
      }
      case Request.TRIM -> views.change(offset, length, () -> store.trim(offset, length));
      case Request.WRITE_ZEROES -> {
        boolean mayTrim = !request.has(Request.FLAG_NO_HOLE);
        views.change(offset, length, () -> store.writeZeroes(offset, length, mayTrim));
      }
      case Request.BLOCK_STATUS -> {
        if (length == 0) {
          return Outcome.failed(NbdError.EINVAL, "BLOCK_STATUS: expected a length, found 0");
        }
        boolean single = request.has(Request.FLAG_REQ_ONE);
        return new Outcome(
            NbdError.OK, "", BlockStatuses.of(store, agreement.contexts(), offset, length, single));
      }
      default -> throw new IllegalStateException("command=" + request.type());
    }
    if (request.has(Request.FLAG_FUA) && request.modifies()) {
      store.flush();
    }
    return Outcome.OK;
  }
}
