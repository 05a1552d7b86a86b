package vmft.nbd.server.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Daemon;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.MemoryStore;
import vmft.nbd.server.ServerEvent;
import vmft.nbd.store.OwnerFile;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Option;
import vmft.nbd.wire.OptionReply;
import vmft.nbd.wire.Request;
import vmft.testing.Wait;
import vmft.tls.TlsSettings;

@Timeout(300)
final class NbdServerTest {
  private static final int SIZE = 4 << 20;
  private static final int BLOCK = 4096;

  @TempDir private Path folder;
  private final MemoryStore store = new MemoryStore(SIZE, false);
  private final List<ServerEvent> events = new CopyOnWriteArrayList<>();
  private NbdServer server;

  @BeforeEach
  void start() throws IOException {
    start(ServerSettings.DEFAULT);
  }

  private void start(ServerSettings settings) throws IOException {
    Export disk = new Export("disk", store, owner("disk"), events::add);
    Export fixed = new Export("fixed", new MemoryStore(SIZE, true), owner("fixed"), events::add);
    server =
        NbdServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            TlsSettings.LOCAL_ONLY,
            new Exports(List.of(disk, fixed)),
            settings,
            events::add);
  }

  private OwnerFile owner(String export) {
    return new OwnerFile(folder.resolve(export));
  }

  @AfterEach
  void stop() {
    store.release();
    server.close();
  }

  private void awaitEvent(ServerEvent.Kind kind) {
    Wait.until(() -> events.stream().anyMatch(it -> it.kind() == kind));
  }

  private interface NetworkAction<T> {
    T run() throws IOException;
  }

  private static <T> CompletableFuture<T> meanwhile(NetworkAction<T> action) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return action.run();
          } catch (IOException e) {
            throw new IllegalStateException(e);
          }
        },
        Daemon.executor("test"));
  }

  @Test
  void writesAndReadsWithSimpleAndStructuredReplies() throws IOException {
    try (RawClient plain = RawClient.open(server.address(), "disk");
        RawClient structured = RawClient.openStructured(server.address(), "disk")) {
      plain.write(1, 1000, (byte) 1, (byte) 2, (byte) 3);
      assertThat(plain.reply().error()).isEqualTo(NbdError.OK);
      structured.send(new Request(Request.READ, 2, 1001, 3));
      assertThat(structured.reply().data()).containsExactly(2, 3, 0);
      plain.send(new Request(Request.READ, 3, 999, 3));
      assertThat(plain.reply(3).data()).containsExactly(0, 1, 2);
      structured.send(new Request(Request.FLUSH, 4, 0, 0));
      assertThat(structured.reply().error()).isEqualTo(NbdError.OK);
    }
  }

  @Test
  void answersAllRequestsInFlight() throws IOException {
    byte[] content = new byte[SIZE];
    new Random(1).nextBytes(content);
    try (RawClient client = RawClient.openStructured(server.address(), "disk")) {
      CompletableFuture<Integer> sender =
          meanwhile(() -> {
            for (int at = 0; at < SIZE; at += BLOCK) {
              client.write(at, at, Arrays.copyOfRange(content, at, at + BLOCK));
            }
            return SIZE;
          });
      List<Long> answered = new ArrayList<>();
      for (int at = 0; at < SIZE; at += BLOCK) {
        answered.add(client.reply().cookie());
      }
      sender.join();
      assertThat(answered).doesNotHaveDuplicates();
      client.send(new Request(Request.READ, 9, 0, SIZE));
      assertThat(client.reply().data()).isEqualTo(content);
    }
  }

  @Test
  void skipsDataOfRefusedWrites() throws IOException {
    try (RawClient client = RawClient.openStructured(server.address(), "fixed")) {
      client.write(1, 0, new byte[100_000]);
      RawClient.Reply refused = client.reply();
      assertThat(refused.error()).isEqualTo(NbdError.EPERM);
      assertThat(refused.message()).contains("read-only");
      client.send(new Request(Request.WRITE, 2, 0, Request.MAX_PAYLOAD + 1L));
      client.send(ByteBuffer.allocate(Request.MAX_PAYLOAD + 1));
      assertThat(client.reply().cookie()).isEqualTo(2);
      client.send(new Request(Request.READ, 3, SIZE - 1, 2));
      assertThat(client.reply().error()).isEqualTo(NbdError.EINVAL);
      client.send(new Request(Request.READ, 4, SIZE - 1, 1));
      assertThat(client.reply().data()).hasSize(1);
    }
  }

  @Test
  void refusesLateWriteFromReplacedHolder() throws IOException {
    try (RawClient old = RawClient.open(server.address(), "disk;machine=m;epoch=1;begin");
        RawClient fresh = RawClient.open(server.address(), "disk;machine=m;epoch=2")) {
      old.write(1, 0, (byte) 66);
      assertThat(old.reply().error()).isEqualTo(NbdError.EPERM);
      old.send(new Request(Request.FLUSH, 2, 0, 0));
      assertThat(old.reply().error()).isEqualTo(NbdError.EPERM);
      assertThat(store.at(0)).isZero();
      fresh.write(1, 0, (byte) 77);
      assertThat(fresh.reply().error()).isEqualTo(NbdError.OK);
    }
    awaitEvent(ServerEvent.Kind.LATE);
    assertThatThrownBy(() -> RawClient.open(server.address(), "disk;machine=m;epoch=1"))
        .hasMessageContaining("expected term 2 or later, found 1");
    awaitEvent(ServerEvent.Kind.REFUSED);
  }

  @Test
  void takeoverWaitsForRunningWrite() throws Exception {
    try (RawClient old = RawClient.open(server.address(), "disk;machine=m;epoch=1;begin")) {
      CountDownLatch begun = store.hold();
      old.write(1, 0, (byte) 1);
      assertThat(begun.await(10, TimeUnit.SECONDS)).isTrue();
      CompletableFuture<RawClient> opening =
          meanwhile(() -> RawClient.open(server.address(), "disk;machine=m;epoch=2"));
      awaitEvent(ServerEvent.Kind.SHUT_OUT);
      assertThat(opening).isNotDone();
      store.release();
      try (RawClient fresh = opening.get(10, TimeUnit.SECONDS)) {
        assertThat(store.at(0)).isEqualTo((byte) 1);
        assertThat(old.reply().error()).isEqualTo(NbdError.OK);
        fresh.send(new Request(Request.READ, 1, 0, 1));
        assertThat(fresh.reply(1).data()).containsExactly(1);
      }
    }
  }

  @Test
  void clientThatDoesNotReadNeitherBlocksOthersNorFillsMemory() throws IOException {
    long before = PlatformDependent.usedDirectMemory();
    int requests = 200;
    try (RawClient greedy = RawClient.open(server.address(), "disk");
        RawClient other = RawClient.open(server.address(), "disk")) {
      for (int i = 0; i < requests; i++) {
        greedy.send(new Request(Request.READ, i, 0, 1 << 20));
      }
      for (int i = 0; i < requests; i++) {
        other.send(new Request(Request.READ, i, 0, 1));
        assertThat(other.reply(1).error()).isEqualTo(NbdError.OK);
      }
      assertThat(PlatformDependent.usedDirectMemory() - before).isLessThan(100L << 20);
      for (int i = 0; i < requests; i++) {
        assertThat(greedy.reply(1 << 20).data()).hasSize(1 << 20);
      }
    }
  }

  @Test
  void garbageClosesOnlyItsOwnConnection() throws IOException {
    Random random = new Random(2);
    try (RawClient good = RawClient.open(server.address(), "disk")) {
      for (int i = 0; i < 100; i++) {
        byte[] garbage = new byte[1 + random.nextInt(200)];
        random.nextBytes(garbage);
        sendTo(i % 2 == 0 ? RawClient.connect(server.address()) : open(), garbage);
      }
      try (RawClient bad = open()) {
        bad.send(ByteBuffer.allocate(Request.BYTES));
        assertThat(bad.isEnded()).isTrue();
      }
      good.send(new Request(Request.READ, 1, 0, 1));
      assertThat(good.reply(1).error()).isEqualTo(NbdError.OK);
    }
    awaitEvent(ServerEvent.Kind.FAULT);
  }

  private RawClient open() throws IOException {
    return RawClient.open(server.address(), "disk");
  }

  private static void sendTo(RawClient client, byte[] bytes) throws IOException {
    try (client) {
      client.send(ByteBuffer.wrap(bytes));
    } catch (SocketException e) {
      // The server closed the connection first.
    }
  }

  @Test
  void closingServerAnswersRequestsInFlight() throws Exception {
    try (RawClient client = open()) {
      CountDownLatch begun = store.hold();
      client.write(1, 0, (byte) 5);
      assertThat(begun.await(10, TimeUnit.SECONDS)).isTrue();
      CompletableFuture<Void> closing =
          CompletableFuture.runAsync(server::close, Daemon.executor("test"));
      Wait.until(() -> refusesConnections());
      assertThat(closing).isNotDone();
      store.release();
      closing.get(20, TimeUnit.SECONDS);
      assertThat(client.reply().error()).isEqualTo(NbdError.OK);
      assertThat(client.isEnded()).isTrue();
      assertThat(store.at(0)).isEqualTo((byte) 5);
    }
  }

  private boolean refusesConnections() {
    try (RawClient probe = RawClient.connect(server.address())) {
      return false;
    } catch (IOException e) {
      return true;
    }
  }

  @Test
  void disconnectsSilentAndExcessClients() throws IOException {
    server.close();
    start(new ServerSettings(2, 2, Duration.ofSeconds(1), Duration.ofSeconds(2)));
    try (RawClient open = open();
        RawClient second = open();
        RawClient silent = RawClient.connect(server.address())) {
      assertThatThrownBy(this::open).isInstanceOf(IOException.class);
      awaitEvent(ServerEvent.Kind.REFUSED);
      assertThat(silent.isEnded()).isTrue();
      open.send(new Request(Request.READ, 1, 0, 1));
      assertThat(open.reply(1).error()).isEqualTo(NbdError.OK);
    }
  }

  @Test
  void disconnectingClientGetsItsAnswers() throws Exception {
    try (RawClient client = open()) {
      client.write(1, 0, (byte) 9);
      client.send(new Request(Request.DISCONNECT, 2, 0, 0));
      assertThat(client.reply().error()).isEqualTo(NbdError.OK);
      assertThat(client.isEnded()).isTrue();
    }
    try (RawClient client = RawClient.connect(server.address())) {
      assertThat(client.ask(new Option.Plain(Option.ABORT)).type()).isEqualTo(OptionReply.ACK);
      assertThat(client.isEnded()).isTrue();
    }
  }

  @Test
  void reportsPortInUse() {
    assertThatThrownBy(() ->
            NbdServer.start(
                server.address(),
                TlsSettings.LOCAL_ONLY,
                new Exports(List.of()),
                ServerSettings.DEFAULT,
                it -> {}))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("disk server: cannot listen on 127.0.0.1:")
        .hasMessageContaining("choose a free port");
  }
}
