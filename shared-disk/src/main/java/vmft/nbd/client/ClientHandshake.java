package vmft.nbd.client;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.nbd.ExportName;
import vmft.nbd.NbdException;
import vmft.nbd.NbdException.Reason;
import vmft.nbd.NbdUri;
import vmft.nbd.wire.Greeting;
import vmft.nbd.wire.Info;
import vmft.nbd.wire.Option;
import vmft.nbd.wire.OptionReply;
import vmft.nbd.wire.Request;
import vmft.nbd.wire.TransmissionFlags;

/**
 * The client's side of the fixed newstyle handshake. The steps are those of {@link Step}, in order.
 * Optional features that the server lacks are skipped.
 *
 * <p>The client adds a holder to the export's name only if the server lists {@link
 * ExportName#FENCE_CONTEXT}. Other servers would take the name for another export, and some accept
 * any name.
 */
public final class ClientHandshake {
  private static final int MAX_MIN_BLOCK = 1 << 16;

  private final NbdUri uri;
  private final ExportName export;
  private final List<String> wantedContexts;
  private final Line line;
  private final Map<Integer, String> contexts = new HashMap<>();
  private Step step = Step.GREETING;
  private boolean noZeroes;
  private boolean structured;
  private boolean fenced;
  private Info.Export size;
  private Info.BlockSize blockSize = new Info.BlockSize(1, 4096, Request.MAX_PAYLOAD);
  private String description = "";
  private Agreement agreement;

  /** What the client is waiting for. */
  private enum Step {
    GREETING,
    STARTTLS,
    TLS,
    STRUCTURED_REPLY,
    LIST_CONTEXTS,
    SET_CONTEXTS,
    GO,
    /** The old way to open an export, for servers without GO. */
    EXPORT_NAME,
    DONE
  }

  /** The connection. */
  public interface Line {
    void send(ByteBuffer bytes);

    /** Starts encryption, then calls {@link #onEncrypted}. */
    void startTls();
  }

  /**
   * The result of the handshake.
   *
   * @param structured whether replies are structured
   * @param contexts names of the metadata contexts by the id that replies use
   */
  public record Agreement(ExportInfo info, boolean structured, Map<Integer, String> contexts) {
    public Agreement {
      contexts = Map.copyOf(contexts);
    }
  }

  /**
   * @param wantedContexts metadata contexts to select, as far as the server knows them
   */
  public ClientHandshake(NbdUri uri, ExportName export, List<String> wantedContexts, Line line) {
    this.uri = uri;
    this.export = export;
    this.wantedContexts = wantedContexts;
    this.line = line;
  }

  /** The result; empty until the handshake is complete. */
  public Optional<Agreement> agreement() {
    return Optional.ofNullable(agreement);
  }

  /**
   * Takes all complete messages of the handshake off the buffer, and nothing beyond them.
   *
   * @throws NbdException if the server refuses
   * @throws ProtocolException if the server violates the protocol
   */
  public void take(ByteBuffer in) throws NbdException, ProtocolException {
    boolean progress = true;
    while (progress) {
      progress =
          switch (step) {
            case GREETING -> takeGreeting(in);
            case TLS, DONE -> false;
            case EXPORT_NAME -> takeExport(in);
            default -> takeReply(in);
          };
    }
  }

  private boolean takeGreeting(ByteBuffer in) throws NbdException, ProtocolException {
    Optional<Integer> flags = Greeting.decodeServer(in);
    if (flags.isEmpty()) {
      return false;
    }
    if ((flags.get() & Greeting.FIXED_NEWSTYLE) == 0) {
      throw failure(Reason.UNFIT, "the server is too old: it lacks the fixed newstyle handshake");
    }
    noZeroes = (flags.get() & Greeting.NO_ZEROES) != 0;
    line.send(Greeting.encodeClient(Greeting.FIXED_NEWSTYLE | (noZeroes ? Greeting.NO_ZEROES : 0)));
    if (uri.tls()) {
      ask(Step.STARTTLS, new Option.Plain(Option.STARTTLS));
    } else {
      askForStructuredReplies();
    }
    return true;
  }

  public void onEncrypted() {
    askForStructuredReplies();
  }

  private void askForStructuredReplies() {
    ask(Step.STRUCTURED_REPLY, new Option.Plain(Option.STRUCTURED_REPLY));
  }

  private void askForFence() {
    if (structured && (export.needsFence() || wantedContexts.contains(ExportName.FENCE_CONTEXT))) {
      List<String> query = List.of(ExportName.FENCE_CONTEXT);
      ask(Step.LIST_CONTEXTS, new Option.MetaContexts(false, uri.export(), query));
    } else {
      askForContexts();
    }
  }

  private void askForContexts() {
    if (structured && !wantedContexts.isEmpty()) {
      ask(Step.SET_CONTEXTS, new Option.MetaContexts(true, nameToOpen(), wantedContexts));
    } else {
      askForExport();
    }
  }

  private void askForExport() {
    List<Integer> infos = List.of(Info.NAME, Info.DESCRIPTION, Info.BLOCK_SIZE);
    ask(Step.GO, new Option.Open(true, nameToOpen(), infos));
  }

  private String nameToOpen() {
    return fenced ? export.text() : export.name();
  }

  private void ask(Step next, Option option) {
    step = next;
    line.send(option.encode());
  }

  // ---- replies ---------------------------------------------------------------------------------

  private boolean takeReply(ByteBuffer in) throws NbdException, ProtocolException {
    Optional<OptionReply> found = OptionReply.decode(in);
    if (found.isEmpty()) {
      return false;
    }
    OptionReply reply = found.get();
    if (reply.option() != askedOption()) {
      throw new ProtocolException(
          "option reply: expected one to option %d, found one to %d"
              .formatted(askedOption(), reply.option()));
    }
    if (reply instanceof OptionReply.Refusal refusal) {
      onRefusal(refusal);
    } else if (step == Step.STARTTLS) {
      encrypt(reply, in);
    } else if (reply instanceof OptionReply.Ack) {
      onAck();
    } else if (reply instanceof OptionReply.Information information) {
      onInfo(information.info());
    } else if (reply instanceof OptionReply.MetaContext context) {
      if (step == Step.LIST_CONTEXTS) {
        fenced |= context.name().equals(ExportName.FENCE_CONTEXT);
      } else if (wantedContexts.contains(context.name())) {
        contexts.put(context.id(), context.name());
      }
    }
    return true;
  }

  /** An attacker may have injected whatever else comes in the clear, to be taken for encrypted. */
  private void encrypt(OptionReply reply, ByteBuffer in) throws ProtocolException {
    if (!(reply instanceof OptionReply.Ack) || in.hasRemaining()) {
      throw new ProtocolException(
          "expected nothing but the answer to STARTTLS, found more unencrypted data");
    }
    step = Step.TLS;
    line.startTls();
  }

  private int askedOption() {
    return switch (step) {
      case STARTTLS -> Option.STARTTLS;
      case STRUCTURED_REPLY -> Option.STRUCTURED_REPLY;
      case LIST_CONTEXTS -> Option.LIST_META_CONTEXT;
      case SET_CONTEXTS -> Option.SET_META_CONTEXT;
      default -> Option.GO;
    };
  }

  private void onAck() throws NbdException {
    switch (step) {
      case STRUCTURED_REPLY -> {
        structured = true;
        askForFence();
      }
      case LIST_CONTEXTS -> askForContexts();
      case SET_CONTEXTS -> askForExport();
      default -> agree();
    }
  }

  private void onInfo(Info info) throws ProtocolException {
    switch (info) {
      case Info.Export found -> size = found;
      case Info.Description found -> description = found.text();
      case Info.BlockSize found -> {
        int minimum = found.minimum();
        if (minimum < 1
            || minimum > MAX_MIN_BLOCK
            || Integer.bitCount(minimum) != 1
            || found.maximum() < minimum) {
          throw new ProtocolException(
              "block size: expected a power of 2 up to %d and a larger maximum, found %s"
                  .formatted(MAX_MIN_BLOCK, found));
        }
        blockSize = found;
      }
      default -> {}
    }
  }

  private void onRefusal(OptionReply.Refusal refusal) throws NbdException {
    if (refusal.type() == OptionReply.ERR_TLS_REQD && !uri.tls()) {
      throw failure(Reason.REFUSED, "the server requires TLS; use nbds:// instead of nbd://");
    }
    switch (step) {
      case STARTTLS ->
          throw failure(
              Reason.REFUSED,
              "the server does not support TLS; use nbd://, or give the server certificates");
      case STRUCTURED_REPLY -> askForFence();
      case LIST_CONTEXTS -> askForContexts();
      case SET_CONTEXTS -> {
        contexts.clear();
        askForExport();
      }
      default -> onExportRefused(refusal);
    }
  }

  private void onExportRefused(OptionReply.Refusal refusal) throws NbdException {
    String message =
        refusal.message().isBlank()
            ? ""
            : ": " + refusal.message().strip().replaceAll("\\p{Cntrl}+", " ");
    switch (refusal.type()) {
      case OptionReply.ERR_UNSUP -> ask(Step.EXPORT_NAME, new Option.OpenByName(nameToOpen()));
      case OptionReply.ERR_UNKNOWN ->
          throw failure(Reason.NO_SUCH_EXPORT, "the server has no such export" + message);
      case OptionReply.ERR_SHUTDOWN ->
          throw failure(Reason.UNREACHABLE, "the server asks to try again" + message);
      case OptionReply.ERR_POLICY ->
          throw failure(fenced ? Reason.FENCED : Reason.REFUSED, "access refused" + message);
      default ->
          throw failure(
              Reason.REFUSED, "access refused%s (%#x)".formatted(message, refusal.type()));
    }
  }

  // ---- result ----------------------------------------------------------------------------------

  private boolean takeExport(ByteBuffer in) throws NbdException, ProtocolException {
    Optional<Info.Export> export = Greeting.decodeExport(in, noZeroes);
    if (export.isPresent()) {
      size = export.get();
      agree();
    }
    return export.isPresent();
  }

  private void agree() throws NbdException {
    if (size == null) {
      throw failure(Reason.UNFIT, "the server did not report the size of the export");
    }
    step = Step.DONE;
    TransmissionFlags flags = size.flags();
    ExportInfo info =
        new ExportInfo(
            size.bytes(),
            flags.readOnly(),
            flags.has(TransmissionFlags.SEND_FLUSH),
            flags.has(TransmissionFlags.SEND_TRIM),
            flags.has(TransmissionFlags.SEND_WRITE_ZEROES),
            fenced,
            blockSize.minimum(),
            (int) Math.min(blockSize.maximum(), Request.MAX_PAYLOAD),
            description,
            Set.copyOf(contexts.values()));
    agreement = new Agreement(info, structured, contexts);
  }

  /** Interprets the end of the connection, which is the only refusal that EXPORT_NAME has. */
  public NbdException onHungUp(String why) {
    return step == Step.EXPORT_NAME
        ? failure(Reason.NO_SUCH_EXPORT, "the server has no such export, or refuses access")
        : failure(Reason.UNREACHABLE, why);
  }

  private NbdException failure(Reason reason, String what) {
    return new NbdException(reason, uri + ": " + what);
  }
}
