package vmft.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.nbd.NbdException;
import vmft.nbd.store.OwnerFile;
import vmft.nbd.wire.Greeting;
import vmft.nbd.wire.Info;
import vmft.nbd.wire.Option;
import vmft.nbd.wire.OptionReply;
import vmft.nbd.wire.TransmissionFlags;
import vmft.testing.HostileInput;

final class ServerHandshakeTest {
  @TempDir private Path folder;
  private Exports exports;
  private ServerHandshake handshake;

  @BeforeEach
  void serveTwoExports() throws Exception {
    exports = new Exports(List.of(export("a", false), export("b", true)));
    handshake = greeted(false);
  }

  private Export export(String name, boolean readOnly) throws IOException {
    return new Export(
        name, new MemoryStore(512, readOnly), new OwnerFile(folder.resolve(name)), event -> {});
  }

  private ServerHandshake greeted(boolean tls) throws ProtocolException {
    ServerHandshake fresh = new ServerHandshake(exports, tls);
    assertThat(fresh.next(Greeting.encodeClient(Greeting.FIXED_NEWSTYLE))).isEmpty();
    return fresh;
  }

  private ServerHandshake.Step step(Option option) throws ProtocolException {
    return handshake.next(option.encode()).orElseThrow();
  }

  private List<OptionReply> ask(Option option) throws ProtocolException {
    return decode(((ServerHandshake.Step.Reply) step(option)).bytes());
  }

  private static List<OptionReply> decode(ByteBuffer bytes) throws ProtocolException {
    List<OptionReply> replies = new ArrayList<>();
    while (bytes.hasRemaining()) {
      replies.add(OptionReply.decode(bytes).orElseThrow());
    }
    return replies;
  }

  private void expectRefusal(List<OptionReply> replies, int type) {
    assertThat(replies).hasSize(1);
    assertThat(replies.get(0)).isInstanceOf(OptionReply.Refusal.class);
    assertThat(replies.get(0).type()).isEqualTo(type);
  }

  @Test
  void listsAllExports() throws ProtocolException {
    assertThat(ask(new Option.Plain(Option.LIST)))
        .extracting(it -> it instanceof OptionReply.Server server ? server.name() : "")
        .containsExactly("a", "b", "");
  }

  @Test
  void describesExportWithoutOpeningIt() throws ProtocolException {
    assertThat(ask(new Option.Open(false, "b", List.of(Info.NAME, Info.BLOCK_SIZE))))
        .contains(
            new OptionReply.Information(Option.INFO, new Info.Name("b")),
            new OptionReply.Information(Option.INFO, new Info.BlockSize(1, 4096, 32 << 20)),
            new OptionReply.Ack(Option.INFO));
    assertThat(ask(new Option.Open(false, "a;machine=m;epoch=1;begin", List.of()))).hasSize(2);
    assertThat(exports.all()).allMatch(it -> it.owner().isEmpty());
  }

  @Test
  void refusesUnknownExport() throws ProtocolException {
    expectRefusal(ask(new Option.Open(false, "c", List.of())), OptionReply.ERR_UNKNOWN);
    expectRefusal(ask(new Option.Open(false, "", List.of())), OptionReply.ERR_UNKNOWN);
    expectRefusal(ask(new Option.Open(false, "a;machine", List.of())), OptionReply.ERR_UNKNOWN);
  }

  @Test
  void goOpensExport() throws Exception {
    ask(new Option.Plain(Option.STRUCTURED_REPLY));
    ask(new Option.MetaContexts(true, "a", List.of("base:allocation", "x-other:thing")));
    ServerHandshake.Step.Open open =
        (ServerHandshake.Step.Open) step(new Option.Open(true, "a", List.of()));
    Session session = handshake.open(open, "me", () -> {});
    List<OptionReply> replies = decode(handshake.opened(open, session));
    assertThat(handshake.agreement(open))
        .isEqualTo(new ServerHandshake.Agreement(true, List.of("base:allocation")));
    Info.Export info = (Info.Export) ((OptionReply.Information) replies.get(0)).info();
    assertThat(info.bytes()).isEqualTo(512);
    assertThat(info.flags().has(TransmissionFlags.SEND_DF | TransmissionFlags.SEND_FLUSH)).isTrue();
    assertThat(replies.get(1)).isEqualTo(new OptionReply.Ack(Option.GO));
  }

  @Test
  void ignoresContextsSelectedForAnotherExport() throws ProtocolException {
    ask(new Option.Plain(Option.STRUCTURED_REPLY));
    ask(new Option.MetaContexts(true, "b", List.of("base:allocation")));
    ServerHandshake.Step.Open open =
        (ServerHandshake.Step.Open) step(new Option.Open(true, "a", List.of()));
    assertThat(handshake.agreement(open).contexts()).isEmpty();
  }

  @Test
  void contextsNeedStructuredReplies() throws ProtocolException {
    expectRefusal(
        ask(new Option.MetaContexts(true, "a", List.of("base:allocation"))),
        OptionReply.ERR_INVALID);
    assertThat(ask(new Option.MetaContexts(false, "a", List.of("base:"))))
        .contains(new OptionReply.MetaContext(Option.LIST_META_CONTEXT, 0, "base:allocation"));
  }

  @Test
  void exportNameOpensExportOrClosesConnection() throws Exception {
    ServerHandshake.Step.Open open = (ServerHandshake.Step.Open) step(new Option.OpenByName("a"));
    Session session = handshake.open(open, "me", () -> {});
    assertThat(Greeting.decodeExport(handshake.opened(open, session), false))
        .map(Info.Export::bytes)
        .contains(512L);
    ServerHandshake.Step.Open bad = (ServerHandshake.Step.Open) step(new Option.OpenByName("zzz"));
    assertThatThrownBy(() -> handshake.open(bad, "me", () -> {}))
        .isInstanceOfSatisfying(
            NbdException.class,
            e ->
                assertThat(handshake.refused(bad, e))
                    .isInstanceOf(ServerHandshake.Step.Close.class));
  }

  @Test
  void staysUsableAfterUnknownAndMalformedOptions() throws ProtocolException {
    expectRefusal(ask(new Option.Unknown(77)), OptionReply.ERR_UNSUP);
    ByteBuffer list = new Option.Plain(Option.LIST).encode();
    ByteBuffer withData = ByteBuffer.allocate(17).put(list).put((byte) 0).putInt(12, 1).flip();
    ServerHandshake.Step refused = handshake.next(withData).orElseThrow();
    expectRefusal(decode(((ServerHandshake.Step.Reply) refused).bytes()), OptionReply.ERR_INVALID);
    assertThat(step(new Option.Plain(Option.ABORT))).isInstanceOf(ServerHandshake.Step.Close.class);
  }

  @Test
  void requiredTlsRefusesOptionsInTheClear() throws ProtocolException {
    handshake = greeted(true);
    expectRefusal(ask(new Option.Plain(Option.LIST)), OptionReply.ERR_TLS_REQD);
    expectRefusal(ask(new Option.Open(true, "a", List.of())), OptionReply.ERR_TLS_REQD);
    assertThat(step(new Option.OpenByName("a"))).isInstanceOf(ServerHandshake.Step.Close.class);
    assertThat(step(new Option.Plain(Option.STARTTLS)))
        .isInstanceOf(ServerHandshake.Step.StartTls.class);
    assertThat(ask(new Option.Plain(Option.LIST))).hasSize(3);
    expectRefusal(ask(new Option.Plain(Option.STARTTLS)), OptionReply.ERR_INVALID);
  }

  @Test
  void startTlsResetsAgreements() throws ProtocolException {
    handshake = greeted(true);
    ask(new Option.Plain(Option.STRUCTURED_REPLY));
    step(new Option.Plain(Option.STARTTLS));
    ServerHandshake.Step.Open open =
        (ServerHandshake.Step.Open) step(new Option.Open(true, "a", List.of()));
    assertThat(handshake.agreement(open))
        .isEqualTo(new ServerHandshake.Agreement(false, List.of()));
  }

  @Test
  void refusesTlsWithoutCertificates() throws ProtocolException {
    expectRefusal(ask(new Option.Plain(Option.STARTTLS)), OptionReply.ERR_POLICY);
  }

  @Test
  void limitsNumberOfOptions() {
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 2000; i++) {
                step(new Option.Plain(Option.LIST));
              }
            })
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining("at most 1000 options");
  }

  @Test
  void answersHostileClientOrRefusesIt() {
    ByteBuffer options = ByteBuffer.allocate(1000);
    options.put(Greeting.encodeClient(Greeting.FIXED_NEWSTYLE));
    for (Option option :
        List.of(
            new Option.Plain(Option.STRUCTURED_REPLY),
            new Option.Plain(Option.LIST),
            new Option.MetaContexts(false, "a", List.of("base:")),
            new Option.MetaContexts(true, "a", List.of("base:allocation")),
            new Option.Open(false, "b", List.of(Info.NAME, Info.BLOCK_SIZE)),
            new Option.Open(true, "a;machine=m;epoch=1;begin", List.of(Info.NAME)))) {
      options.put(option.encode());
    }
    HostileInput.from(Arrays.copyOf(options.array(), options.position()))
        .refusedWith(ProtocolException.class)
        .feedTo(bytes -> {
          ServerHandshake fresh = new ServerHandshake(exports, false);
          ByteBuffer in = ByteBuffer.wrap(bytes);
          for (boolean more = true; more; ) {
            more = fresh.next(in).isPresent();
          }
        });
  }

  @Test
  void emptyNameSelectsTheOnlyExport() throws Exception {
    exports = new Exports(List.of(export("only", false)));
    handshake = greeted(false);
    assertThat(ask(new Option.Open(false, "", List.of(Info.NAME))))
        .contains(new OptionReply.Information(Option.INFO, new Info.Name("only")));
    assertThat(Optional.of(exports.find("")).map(Export::name)).contains("only");
  }
}
