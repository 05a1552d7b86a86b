package vmft.cli.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.control.SocketFolder;
import vmft.core.Daemon;

@Timeout(60)
class RelayTest {
  private static final Parcel STATUS = new Parcel(List.of("status", "", "größe"), new byte[0]);

  private final String fingerprint = UUID.randomUUID().toString();
  private final RelayClient client = new RelayClient(fingerprint);

  @Test
  void carriesWordsAndMuchData() throws IOException {
    byte[] data = new byte[1 << 20];
    new Random(1).nextBytes(data);
    try (RelayServer host = new RelayServer(fingerprint, Optional::of)) {
      Parcel answer = client.ask(new Parcel(STATUS.words(), data)).orElseThrow();
      assertThat(answer.words()).isEqualTo(STATUS.words());
      assertThat(answer.data()).isEqualTo(data);
    }
    assertThat(client.ask(STATUS)).isEmpty();
  }

  @Test
  void hostWithAnotherFingerprintDeclinesEvenIfItsSocketHasTheSameLabel() throws IOException {
    assertThat(RelayClient.label(fingerprint + "Aa"))
        .isEqualTo(RelayClient.label(fingerprint + "BB"));
    try (RelayServer host = new RelayServer(fingerprint + "Aa", Optional::of)) {
      assertThat(new RelayClient(fingerprint + "BB").ask(STATUS)).isEmpty();
    }
  }

  @Test
  void frozenHostIsGivenUp() throws IOException {
    Path file = SocketFolder.newSocket(RelayClient.label(fingerprint), RelayClient.SUFFIX);
    try (ServerSocketChannel frozen = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      frozen.bind(UnixDomainSocketAddress.of(file));
      assertThat(client.ask(STATUS)).isEmpty();
    }
    assertThat(client.ask(STATUS)).isEmpty();
    assertThat(file).as("the socket of a dead host").doesNotExist();
  }

  @Test
  void busyHostDeclinesFurtherRequestsAndAnswersTheEarlierOnes() throws Exception {
    Semaphore begun = new Semaphore(0);
    CompletableFuture<Optional<Parcel>> answer = new CompletableFuture<>();
    try (RelayServer host =
        new RelayServer(
            fingerprint,
            request -> {
              begun.release();
              return answer.join();
            })) {
      List<CompletableFuture<Optional<Parcel>>> waiting =
          Stream.generate(() ->
                  CompletableFuture.supplyAsync(
                      () -> client.ask(STATUS), task -> Daemon.start("command", task)))
              .limit(RelayServer.MAX_REQUESTS)
              .toList();
      begun.acquire(waiting.size());

      assertThat(client.ask(STATUS)).isEmpty();
      answer.complete(Optional.of(STATUS));
      assertThat(waiting).allMatch(it -> it.join().isPresent());
    }
  }

  @Test
  void parcelThatIsCutOffIsNoAnswer() throws IOException {
    byte[] whole = new Parcel(STATUS.words(), new byte[5]).encode();
    for (int length = 0; length < whole.length; length++) {
      byte[] part = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> Parcel.decode(part)).isInstanceOf(IOException.class);
    }
  }
}
