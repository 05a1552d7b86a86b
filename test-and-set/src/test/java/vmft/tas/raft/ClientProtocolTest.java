package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.tas.raft.Claims.claim;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tls.TlsSettings;

/** The frames between a client and a server. */
@Timeout(300)
@Tag("slow")
class ClientProtocolTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Term TERM = new Term("m", 1);

  @TempDir private Path folder;
  private final ArbiterGroup group = LocalGroups.next();

  /** The client in a process of its own. */
  static final class Client {
    private Client() {}

    public static void main(String[] args) {
      try (RaftTestAndSet client =
          new RaftTestAndSet(ArbiterGroup.parse(args[0]), TlsSettings.LOCAL_ONLY)) {
        System.out.println(
            "verdict " + claim(client, new Term("m", 1), "a", Duration.ofSeconds(60)));
      }
    }
  }

  private ArbiterServer start(String id, TlsSettings tls) throws IOException {
    return ArbiterServer.start(group, tls, id, folder.resolve(id));
  }

  @Test
  void clientLoadsNeitherRatisNorGrpc() throws Exception {
    try (ArbiterServer first = start("t1", TlsSettings.LOCAL_ONLY);
        ArbiterServer second = start("t2", TlsSettings.LOCAL_ONLY)) {
      Process client =
          new ProcessBuilder(
                  System.getProperty("java.home") + "/bin/java",
                  "-verbose:class",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Client.class.getName(),
                  group.toString())
              .redirectErrorStream(true)
              .start();
      List<String> lines = client.inputReader().lines().toList();

      assertThat(lines).anyMatch(line -> line.contains("verdict WON"));
      assertThat(lines).noneMatch(line -> line.contains(" org.apache.ratis."));
    }
  }

  @Test
  void serverDeclinesOtherGroupsAndUnknownRequests() throws Exception {
    Member member = group.members().get(0);
    try (ArbiterServer server = start(member.id(), TlsSettings.LOCAL_ONLY);
        ServerConnection connection =
            new ServerConnection(member, false, TlsSettings.LOCAL_ONLY, LONG)) {
      byte[] claim = new Command.Set(TERM, "a").encodeRequest();
      Frame foreign = connection.send(Frame.Kind.COMMAND, new UUID(1, 2), claim).get();
      Frame unknown = connection.send((byte) 99, group.uuid(), claim).get();

      assertThat(List.of(foreign, unknown))
          .allMatch(it -> it.code() == Frame.Status.DECLINED && it.group().equals(group.uuid()));
      assertThat(foreign.body()).asString().contains("another group");
      assertThat(unknown.body()).asString().contains("kind 99");
    }
  }

  @Test
  void serverBoundsUnansweredRequests() {
    EmbeddedChannel server =
        new EmbeddedChannel(new ClientConnection(request -> new CompletableFuture<>(), () -> {}));
    byte[] request = new Frame(1, Frame.Kind.GROUP, Frame.NO_GROUP, new byte[0]).encode();
    server.writeInbound(Unpooled.copyInt(Frame.HELLO));
    for (int i = 0; i < ClientConnection.MAX_UNANSWERED; i++) {
      server.writeInbound(Unpooled.wrappedBuffer(request));
    }
    assertThat(server.isOpen()).isTrue();

    server.writeInbound(Unpooled.wrappedBuffer(request));
    assertThat(server.isOpen()).isFalse();
  }

  @Test
  void clientNamesAServerThatIsNoArbiter() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerConnection connection =
            new ServerConnection(
                new Member("t1", "127.0.0.1", other.getLocalPort()),
                false,
                TlsSettings.LOCAL_ONLY,
                LONG);
        Socket accepted = other.accept()) {
      accepted.getOutputStream().write(new byte[] {'S', 'S', 'H', '-'});

      assertThatThrownBy(connection.send(Frame.Kind.GROUP, Frame.NO_GROUP, new byte[0])::get)
          .hasMessageContaining("expected the greeting of an arbiter, found 5353482d");
    }
  }
}
