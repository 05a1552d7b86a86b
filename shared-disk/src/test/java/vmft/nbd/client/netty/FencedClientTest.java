package vmft.nbd.client.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ClientState;
import vmft.nbd.client.ExportInfo;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.OwnerFile;
import vmft.nbd.wire.NbdError;
import vmft.tls.TlsSettings;

/** Our client with fencing by our server. */
final class FencedClientTest {
  private static final int BYTES = 1 << 20;
  private static final Holder FIRST = new Holder(new Term("m", 1), true);
  private static final Holder SUCCESSOR = new Holder(new Term("m", 2), false);

  @TempDir private Path folder;
  private Exports exports;
  private NbdServer server;

  @BeforeEach
  void start() throws IOException {
    serve(0);
  }

  private void serve(int port) throws IOException {
    Path image = folder.resolve("disk.img");
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(BYTES);
    }
    exports =
        new Exports(
            List.of(
                new Export(
                    "disk", FileStore.open(image, false), OwnerFile.beside(image), event -> {})));
    server =
        NbdServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
            TlsSettings.LOCAL_ONLY,
            exports,
            ServerSettings.DEFAULT,
            e -> {});
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    exports.close();
  }

  @Test
  void holderMayWrite() throws Exception {
    try (BlockClient client = open(FIRST, state -> {})) {
      assertThat(client.info().fenced()).isTrue();
      assertThat(new Calls(client).write(0, new byte[4096])).isEqualTo(NbdError.OK);
    }
  }

  @Test
  void replacedHolderIsShutOutAndItsWritesDropped() throws Exception {
    BlockingQueue<ClientState> states = new LinkedBlockingQueue<>();
    try (BlockClient old = open(FIRST, states::add);
        BlockClient fresh = open(SUCCESSOR, state -> {})) {
      CompletableFuture<NbdError> answer = new CompletableFuture<>();
      old.write(0, new byte[4096], answer::complete);
      assertThat(awaitKind(states, ClientState.Kind.SHUT_OUT).why())
          .contains("term")
          .doesNotContain("\n");
      assertThat(answer).isNotDone();
      assertThat(new Calls(fresh).write(0, new byte[4096])).isEqualTo(NbdError.OK);
    }
  }

  @Test
  void refusesEarlierTerm() throws Exception {
    open(new Holder(new Term("m", 2), true), state -> {}).close();
    assertThatThrownBy(() -> open(new Holder(new Term("m", 1), true), state -> {}))
        .isInstanceOfSatisfying(
            NbdException.class, e -> assertThat(e.reason()).isEqualTo(NbdException.Reason.FENCED))
        .hasMessageContaining("term 2");
  }

  @Test
  void onlyReplicasOpenADiskForTheirMachine() throws Exception {
    MachineId machine = MachineId.create("kv");
    try (BlockClient primary = open(new Holder(new Term(machine, 1), true), state -> {})) {
      Holder forged = new Holder(new Term(machine.name(), 999_999), false);
      assertThatThrownBy(() -> open(forged, state -> {}))
          .isInstanceOf(NbdException.class)
          .hasMessageContaining("only replicas of machine " + machine);
      Holder other = new Holder(new Term(MachineId.create("kv"), 999_999), true);
      assertThatThrownBy(() -> open(other, state -> {})).hasMessageContaining("belongs to");
      assertThat(new Calls(primary).write(0, new byte[] {7})).isEqualTo(NbdError.OK);
    }
    try (BlockClient backup = open(new Holder(new Term(machine, 2), false), state -> {})) {
      assertThat(new Calls(backup).read(0, 1)).containsExactly(7);
    }
  }

  @Test
  void anonymousClientBecomesHolderByReopening() throws Exception {
    try (BlockClient primary = open(FIRST, state -> {});
        BlockClient backup = open(null, state -> {})) {
      assertThat(new Calls(primary).write(0, new byte[] {7})).isEqualTo(NbdError.OK);
      assertThat(new Calls(backup).write(0, new byte[1])).isEqualTo(NbdError.EPERM);
      ExportInfo info = reopen(backup, SUCCESSOR).get(10, TimeUnit.SECONDS);
      assertThat(info.fenced()).isTrue();
      assertThat(new Calls(backup).read(0, 1)).containsExactly(7);
      assertThat(new Calls(backup).write(0, new byte[] {8})).isEqualTo(NbdError.OK);
    }
  }

  @Test
  void reportsRefusedReopening() throws Exception {
    try (BlockClient late = open(null, state -> {});
        BlockClient holder = open(new Holder(new Term("m", 3), true), state -> {})) {
      assertThat(holder.info().fenced()).isTrue();
      assertThat(reopen(late, SUCCESSOR))
          .failsWithin(Duration.ofSeconds(10))
          .withThrowableThat()
          .withMessageContaining("term 3");
      assertThat(late.state().kind()).isEqualTo(ClientState.Kind.SHUT_OUT);
    }
  }

  @Test
  void reopeningWaitsForServerToReturn() throws Exception {
    BlockingQueue<ClientState> states = new LinkedBlockingQueue<>();
    int port = server.address().getPort();
    try (BlockClient client = open(FIRST, states::add)) {
      stop();
      CompletableFuture<ExportInfo> opened = reopen(client, SUCCESSOR);
      awaitKind(states, ClientState.Kind.STALLED);
      assertThat(opened).isNotDone();
      serve(port);
      assertThat(opened.get(10, TimeUnit.SECONDS).fenced()).isTrue();
      assertThat(new Calls(client).write(0, new byte[1])).isEqualTo(NbdError.OK);
    }
  }

  private static CompletableFuture<ExportInfo> reopen(BlockClient client, Holder holder) {
    CompletableFuture<ExportInfo> answer = new CompletableFuture<>();
    client.reopen(
        holder,
        new BlockClient.OpenCallback() {
          @Override
          public void onOpened(ExportInfo info) {
            answer.complete(info);
          }

          @Override
          public void onRefused(String why) {
            answer.completeExceptionally(new IllegalStateException(why));
          }
        });
    return answer;
  }

  private static ClientState awaitKind(BlockingQueue<ClientState> states, ClientState.Kind kind)
      throws InterruptedException {
    ClientState state = states.poll(10, TimeUnit.SECONDS);
    while (state != null && state.kind() != kind) {
      state = states.poll(10, TimeUnit.SECONDS);
    }
    assertThat(state).as("state %s", kind).isNotNull();
    return state;
  }

  private BlockClient open(Holder holder, Consumer<ClientState> listener) throws NbdException {
    NbdUri uri = new NbdUri("127.0.0.1", server.address().getPort(), "disk", false);
    return NbdClient.open(uri, Optional.ofNullable(holder), ClientSettings.defaults(), listener);
  }
}
