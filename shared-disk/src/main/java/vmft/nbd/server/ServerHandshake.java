package vmft.nbd.server;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.nbd.ExportName;
import vmft.nbd.NbdException;
import vmft.nbd.wire.Greeting;
import vmft.nbd.wire.Info;
import vmft.nbd.wire.Option;
import vmft.nbd.wire.OptionReply;
import vmft.nbd.wire.Request;
import vmft.nbd.wire.TransmissionFlags;

/** The server's side of the fixed newstyle handshake. */
public final class ServerHandshake {
  /** Limit for a client's options, of which it needs about a dozen. */
  private static final int MAX_OPTIONS = 1000;

  private static final int PREFERRED_BLOCK = 4096;

  private final Exports exports;
  private final boolean tls;
  private boolean greeted;
  private boolean noZeroes;
  private boolean encrypted;
  private boolean structured;
  private int options;

  /** The selected metadata contexts, and the name of the export they were selected for. */
  private List<String> contexts = List.of();

  private String contextsExport;

  /** What the connection must do next. */
  public sealed interface Step {
    record Reply(ByteBuffer bytes) implements Step {}

    /** Reply, then close the connection. */
    record Close(ByteBuffer bytes) implements Step {}

    /** Reply, then encrypt the connection. */
    record StartTls(ByteBuffer bytes) implements Step {}

    /** Call {@link #open}, then reply with {@link #opened} or {@link #refused}. */
    record Open(Option option, String name) implements Step {}
  }

  /**
   * What client and server agreed on.
   *
   * @param structured whether replies are structured
   * @param contexts the metadata contexts that BLOCK_STATUS reports
   */
  public record Agreement(boolean structured, List<String> contexts) {
    public Agreement {
      contexts = List.copyOf(contexts);
    }
  }

  /**
   * @param tls whether clients must use TLS
   */
  public ServerHandshake(Exports exports, boolean tls) {
    this.exports = exports;
    this.tls = tls;
  }

  /** The server's first message. */
  public static ByteBuffer greeting() {
    return Greeting.encodeServer(Greeting.FIXED_NEWSTYLE | Greeting.NO_ZEROES);
  }

  /** Handles the client's next message; empty if it is incomplete. */
  public Optional<Step> next(ByteBuffer in) throws ProtocolException {
    if (!greeted) {
      Optional<Integer> flags = Greeting.decodeClient(in);
      if (flags.isEmpty()) {
        return Optional.empty();
      }
      greeted = true;
      noZeroes = (flags.get() & Greeting.NO_ZEROES) != 0;
    }
    Optional<Option> option = Option.decode(in);
    if (option.isPresent() && ++options > MAX_OPTIONS) {
      throw new ProtocolException("expected at most " + MAX_OPTIONS + " options, found more");
    }
    return option.map(this::answer);
  }

  private Step answer(Option option) {
    boolean allowedWithoutTls = option.code() == Option.STARTTLS || option.code() == Option.ABORT;
    if (tls && !encrypted && !allowedWithoutTls) {
      return refuse(option, OptionReply.ERR_TLS_REQD, "this server requires TLS; use nbds://");
    }
    return switch (option) {
      case Option.OpenByName open -> new Step.Open(option, open.name());
      case Option.Open open -> open.opens() ? new Step.Open(option, open.name()) : describe(open);
      case Option.MetaContexts query -> metaContexts(query);
      case Option.Plain plain -> plain(plain);
      case Option.Invalid invalid -> refuse(option, OptionReply.ERR_INVALID, invalid.reason());
      case Option.Unknown _ ->
          refuse(option, OptionReply.ERR_UNSUP, "unknown option " + option.code());
    };
  }

  private Step plain(Option.Plain option) {
    switch (option.code()) {
      case Option.ABORT -> {
        return new Step.Close(encode(acknowledged(option, List.of())));
      }
      case Option.LIST -> {
        return reply(
            option,
            exports.all().stream()
                .map(it -> new OptionReply.Server(option.code(), it.name(), it.description()))
                .toList());
      }
      case Option.STRUCTURED_REPLY -> {
        structured = true;
        return reply(option, List.of());
      }
      default -> {
        return startTls(option);
      }
    }
  }

  private Step startTls(Option option) {
    if (!tls) {
      return refuse(option, OptionReply.ERR_POLICY, "this server does not support TLS; use nbd://");
    }
    if (encrypted) {
      return refuse(option, OptionReply.ERR_INVALID, "TLS is already active");
    }
    encrypted = true;
    structured = false; // what was agreed in the clear does not count
    contexts = List.of();
    return new Step.StartTls(encode(acknowledged(option, List.of())));
  }

  private Step describe(Option.Open option) {
    try {
      ExportName name = parse(option.name());
      Export export = exports.find(name.name());
      return reply(option, information(option, export, export.flags(name)));
    } catch (NbdException e) {
      return refuse(option, e);
    }
  }

  private Step metaContexts(Option.MetaContexts option) {
    if (option.sets()) {
      contexts = List.of();
      if (!structured) {
        return refuse(option, OptionReply.ERR_INVALID, "expected STRUCTURED_REPLY first");
      }
    }
    try {
      exports.find(parse(option.export()).name());
    } catch (NbdException e) {
      return refuse(option, e);
    }
    List<String> names =
        option.sets()
            ? BlockStatuses.select(option.queries())
            : BlockStatuses.list(option.queries());
    if (option.sets()) {
      contextsExport = option.export();
      contexts = names;
    }
    return reply(
        option,
        names.stream()
            .map(name ->
                new OptionReply.MetaContext(
                    option.code(), option.sets() ? BlockStatuses.id(name) : 0, name))
            .toList());
  }

  // ---- opening an export -----------------------------------------------------------------------

  /**
   * Opens the export that a step asks for. Blocks; see {@link Export#open}.
   *
   * @throws NbdException if the client may not open the export
   */
  public Session open(Step.Open step, String remote, Runnable disconnect)
      throws NbdException, InterruptedException {
    ExportName name = parse(step.name());
    return exports.find(name.name()).open(name, remote, disconnect);
  }

  private static ExportName parse(String text) throws NbdException {
    try {
      return ExportName.parse(text);
    } catch (SecurityException e) {
      throw new NbdException(NbdException.Reason.REFUSED, e.getMessage(), e);
    } catch (IllegalArgumentException e) {
      throw new NbdException(NbdException.Reason.NO_SUCH_EXPORT, e.getMessage(), e);
    }
  }

  /** The last message of the handshake. */
  public ByteBuffer opened(Step.Open step, Session session) {
    if (step.option() instanceof Option.Open open) {
      return encode(acknowledged(open, information(open, session.export(), session.flags())));
    }
    return Greeting.encodeExport(
        new Info.Export(session.export().store().bytes(), offered(session.flags())), noZeroes);
  }

  public Agreement agreement(Step.Open step) {
    return new Agreement(structured, step.name().equals(contextsExport) ? contexts : List.of());
  }

  /** Answers an opening that failed. */
  public Step refused(Step.Open step, NbdException reason) {
    return refuse(step.option(), reason);
  }

  private TransmissionFlags offered(TransmissionFlags flags) {
    return structured ? flags.with(TransmissionFlags.SEND_DF) : flags;
  }

  private List<OptionReply> information(
      Option.Open option, Export export, TransmissionFlags flags) {
    List<Info> infos = new ArrayList<>();
    infos.add(new Info.Export(export.store().bytes(), offered(flags)));
    if (option.requests().contains(Info.NAME)) {
      infos.add(new Info.Name(export.name()));
    }
    if (option.requests().contains(Info.DESCRIPTION)) {
      infos.add(new Info.Description(export.description()));
    }
    if (option.requests().contains(Info.BLOCK_SIZE)) {
      infos.add(
          new Info.BlockSize(export.store().minBlock(), PREFERRED_BLOCK, Request.MAX_PAYLOAD));
    }
    return infos.stream()
        .<OptionReply>map(info -> new OptionReply.Information(option.code(), info))
        .toList();
  }

  // ---- replies ---------------------------------------------------------------------------------

  private static Step refuse(Option option, NbdException reason) {
    int type =
        switch (reason.reason()) {
          case NO_SUCH_EXPORT -> OptionReply.ERR_UNKNOWN;
          case FENCED, REFUSED -> OptionReply.ERR_POLICY;
          case UNREACHABLE -> OptionReply.ERR_SHUTDOWN; // the only one that means "try again"
          case UNFIT -> OptionReply.ERR_PLATFORM;
        };
    return refuse(option, type, reason.getMessage());
  }

  private static Step refuse(Option option, int type, String why) {
    return option.code() == Option.EXPORT_NAME
        ? new Step.Close(ByteBuffer.allocate(0)) // it has no reply for a refusal
        : new Step.Reply(new OptionReply.Refusal(option.code(), type, why).encode());
  }

  private static Step reply(Option option, List<? extends OptionReply> replies) {
    return new Step.Reply(encode(acknowledged(option, replies)));
  }

  private static List<OptionReply> acknowledged(
      Option option, List<? extends OptionReply> replies) {
    List<OptionReply> all = new ArrayList<>(replies);
    all.add(new OptionReply.Ack(option.code()));
    return all;
  }

  private static ByteBuffer encode(List<OptionReply> replies) {
    List<ByteBuffer> parts = replies.stream().map(OptionReply::encode).toList();
    ByteBuffer all = ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::remaining).sum());
    parts.forEach(all::put);
    return all.flip();
  }
}
