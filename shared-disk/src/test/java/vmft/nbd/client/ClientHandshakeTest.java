package vmft.nbd.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.nbd.ExportName;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdException.Reason;
import vmft.nbd.NbdUri;
import vmft.nbd.wire.Greeting;
import vmft.nbd.wire.Info;
import vmft.nbd.wire.Option;
import vmft.nbd.wire.OptionReply;
import vmft.nbd.wire.TransmissionFlags;
import vmft.testing.HostileInput;

/** The client's handshake with servers of different abilities. */
final class ClientHandshakeTest {
  private static final Info.Export EXPORT =
      new Info.Export(1 << 20, new TransmissionFlags(TransmissionFlags.HAS_FLAGS));

  private final Deque<ByteBuffer> sent = new ArrayDeque<>();
  private final ClientHandshake handshake = handshake("nbd://h/disk");

  private ClientHandshake handshake(String uri) {
    return handshake(uri, List.of());
  }

  private ClientHandshake handshake(String uri, List<String> contexts) {
    return new ClientHandshake(
        NbdUri.parse(uri),
        ExportName.of("disk", Optional.of(new Holder(new Term("m", 1), true))),
        contexts,
        new ClientHandshake.Line() {
          @Override
          public void send(ByteBuffer bytes) {
            sent.add(bytes);
          }

          @Override
          public void startTls() {}
        });
  }

  @Test
  void sendsHolderToServerThatFences() throws Exception {
    greet();
    answer(new OptionReply.Ack(Option.STRUCTURED_REPLY));
    answer(
        new OptionReply.MetaContext(Option.LIST_META_CONTEXT, 0, ExportName.FENCE_CONTEXT),
        new OptionReply.Ack(Option.LIST_META_CONTEXT));
    assertThat(asked())
        .isInstanceOfSatisfying(
            Option.Open.class,
            open -> assertThat(open.name()).isEqualTo("disk;machine=m;epoch=1;begin"));
    answer(new OptionReply.Information(Option.GO, EXPORT), new OptionReply.Ack(Option.GO));
    assertThat(handshake.agreement().orElseThrow().info().fenced()).isTrue();
  }

  @Test
  void acceptsMinimalServer() throws Exception {
    greet();
    answer(refusal(Option.STRUCTURED_REPLY, OptionReply.ERR_UNSUP));
    answer(refusal(Option.GO, OptionReply.ERR_UNSUP));
    assertThat(asked()).isEqualTo(new Option.OpenByName("disk"));
    handshake.take(Greeting.encodeExport(EXPORT, false));
    ClientHandshake.Agreement agreement = handshake.agreement().orElseThrow();
    assertThat(agreement.structured()).isFalse();
    assertThat(agreement.info().bytes()).isEqualTo(1 << 20);
    assertThat(agreement.info().canFlush()).isFalse();
    assertThat(agreement.info().fenced()).isFalse();
  }

  @Test
  void interpretsHangupAsMissingExport() throws Exception {
    greet();
    answer(refusal(Option.STRUCTURED_REPLY, OptionReply.ERR_UNSUP));
    answer(refusal(Option.GO, OptionReply.ERR_UNSUP));
    assertThat(handshake.onHungUp("hung up").reason()).isEqualTo(Reason.NO_SUCH_EXPORT);
  }

  @Test
  void distinguishesRefusalFromFencing() throws Exception {
    greet();
    answer(new OptionReply.Ack(Option.STRUCTURED_REPLY));
    answer(new OptionReply.Ack(Option.LIST_META_CONTEXT));
    assertThat(failure(refusal(Option.GO, OptionReply.ERR_POLICY)).reason())
        .isEqualTo(Reason.REFUSED);
  }

  @Test
  void reportsRequiredTls() throws Exception {
    greet();
    assertThat(failure(refusal(Option.STRUCTURED_REPLY, OptionReply.ERR_TLS_REQD)))
        .hasMessageContaining("nbds://");
  }

  @Test
  void clearTextAroundTheAnswerToStarttlsIsRefused() throws Exception {
    OptionReply ack = new OptionReply.Ack(Option.STARTTLS);
    for (List<OptionReply> injected :
        List.of(
            List.of(ack, refusal(Option.STRUCTURED_REPLY, OptionReply.ERR_UNSUP)),
            List.of(new OptionReply.Information(Option.STARTTLS, EXPORT), ack))) {
      ClientHandshake one = handshake("nbds://h/disk");
      one.take(Greeting.encodeServer(Greeting.FIXED_NEWSTYLE));
      ByteBuffer all = ByteBuffer.allocate(1000);
      injected.forEach(reply -> all.put(reply.encode()));
      assertThatThrownBy(() -> one.take(all.flip())).hasMessageContaining("unencrypted data");
    }
  }

  @Test
  void contextsOfARefusedSelectionDoNotCount() throws Exception {
    ClientHandshake one = handshake("nbd://h/disk", List.of("base:allocation"));
    one.take(Greeting.encodeServer(Greeting.FIXED_NEWSTYLE));
    for (OptionReply reply :
        List.of(
            new OptionReply.Ack(Option.STRUCTURED_REPLY),
            new OptionReply.Ack(Option.LIST_META_CONTEXT),
            new OptionReply.MetaContext(Option.SET_META_CONTEXT, 1, "base:allocation"),
            refusal(Option.SET_META_CONTEXT, OptionReply.ERR_INVALID),
            new OptionReply.Information(Option.GO, EXPORT),
            new OptionReply.Ack(Option.GO))) {
      one.take(reply.encode());
    }
    assertThat(one.agreement().orElseThrow().contexts()).isEmpty();
  }

  @Test
  void agreesWithHostileServerOrRefusesIt() {
    ByteBuffer answers = ByteBuffer.allocate(1000);
    answers.put(Greeting.encodeServer(Greeting.FIXED_NEWSTYLE | Greeting.NO_ZEROES));
    for (OptionReply reply :
        List.of(
            new OptionReply.Ack(Option.STRUCTURED_REPLY),
            new OptionReply.MetaContext(Option.LIST_META_CONTEXT, 0, ExportName.FENCE_CONTEXT),
            new OptionReply.Ack(Option.LIST_META_CONTEXT),
            new OptionReply.MetaContext(Option.SET_META_CONTEXT, 1, "base:allocation"),
            new OptionReply.Ack(Option.SET_META_CONTEXT),
            new OptionReply.Information(Option.GO, EXPORT),
            new OptionReply.Information(Option.GO, new Info.BlockSize(512, 4096, 1 << 20)),
            new OptionReply.Information(Option.GO, new Info.Description("a disk")),
            new OptionReply.Ack(Option.GO))) {
      answers.put(reply.encode());
    }
    HostileInput.from(Arrays.copyOf(answers.array(), answers.position()))
        .refusedWith(IOException.class)
        .feedTo(bytes ->
            handshake("nbd://h/disk", List.of("base:allocation")).take(ByteBuffer.wrap(bytes)));
  }

  private void greet() throws IOException {
    handshake.take(Greeting.encodeServer(Greeting.FIXED_NEWSTYLE));
  }

  private void answer(OptionReply... replies) throws IOException {
    for (OptionReply reply : replies) {
      handshake.take(reply.encode());
    }
  }

  private NbdException failure(OptionReply reply) {
    List<NbdException> found = new ArrayList<>();
    assertThatThrownBy(() -> answer(reply)).isInstanceOfSatisfying(NbdException.class, found::add);
    return found.get(0);
  }

  private static OptionReply refusal(int option, int type) {
    return new OptionReply.Refusal(option, type, "no");
  }

  private Option asked() throws IOException {
    return Option.decode(sent.getLast()).orElseThrow();
  }
}
