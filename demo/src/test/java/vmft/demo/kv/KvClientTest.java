package vmft.demo.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.check.History;
import vmft.check.HistoryChecker;
import vmft.check.Operation;
import vmft.check.Operation.Answer;
import vmft.check.Operation.Answer.Status;
import vmft.check.Operation.Request;
import vmft.core.Daemon;
import vmft.demo.kv.ToyStore.Faults;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientThreads;
import vmft.net.host.HostStack;
import vmft.net.host.UdpSocket;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.testing.Wait;

@Timeout(300)
class KvClientTest {
  private static final Duration QUICK = Duration.ofMillis(5);

  private final HostStack guest = host("52:54:00:12:34:56", "10.0.2.15");
  private final HostStack clients = host("02:00:00:00:00:01", "10.0.2.100");
  private final History history = new History();

  KvClientTest() {
    guest.plugIn(frame -> deliver(frame, clients));
    clients.plugIn(frame -> deliver(frame, guest));
  }

  @Test
  void encodesRequestsAsDocumented() {
    assertThat(HexFormat.of().formatHex(KvClient.encode(1, 2, Request.cas(3, 4, 5))))
        .isEqualTo(
            "4b563100"
                + "0100000000000000"
                + "0200000000000000"
                + "04"
                + "0300000000000000"
                + "0500000000000000"
                + "0400000000000000");
  }

  @Test
  void acceptsOnlyValidResponsesToItsRequest() {
    byte[] good =
        HexFormat.of()
            .parseHex(
                "4b563100"
                    + "0100000000000000"
                    + "0200000000000000"
                    + "02"
                    + "0300000000000000"
                    + "0400000000000000");
    Answer answer = KvClient.decode(good, 1, 2).orElseThrow();
    assertThat(answer.status()).isEqualTo(Status.CAS_FAILED);
    assertThat(answer.value()).isEqualTo(3);
    assertThat(answer.previous()).isEqualTo(4);
    assertThat(KvClient.decode(good, 2, 2)).as("another client").isEmpty();
    assertThat(KvClient.decode(good, 1, 1)).as("another request").isEmpty();
    good[20] = 6;
    assertThat(KvClient.decode(good, 1, 2)).isEmpty();
    good[20] = 0;
    good[0]++;
    assertThat(KvClient.decode(good, 1, 2)).isEmpty();
    assertThat(KvClient.decode(new byte[36], 0, 0)).isEmpty();
  }

  @Test
  void recordsEveryOperation() throws Exception {
    try (ToyStore store = new ToyStore(guest, 1, Faults.NONE);
        KvClient client = client(1, KvClient.RETRY_AFTER)) {
      assertThat(client.execute(Request.get(9)).answer().map(Answer::status))
          .contains(Status.NOT_FOUND);
      assertThat(valueOf(client.execute(Request.put(9, 5)))).isEqualTo(5);
      assertThat(valueOf(client.execute(Request.add(9, 2)))).isEqualTo(7);
      assertThat(valueOf(client.execute(Request.cas(9, 7, 1)))).isEqualTo(1);
      long token = valueOf(client.execute(Request.token(9)));
      assertThat(valueOf(client.execute(Request.get(9)))).isEqualTo(token);
      assertThat(valueOf(client.execute(Request.time()))).isNotZero();
    }
    assertThat(history.operations())
        .extracting(Operation::sequence)
        .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
    assertThat(HistoryChecker.check(history)).isEmpty();
  }

  @Test
  void ignoresAnswersToOtherRequests() throws Exception {
    try (UdpSocket store = guest.open(KvClient.PORT);
        KvClient client = client(1, KvClient.RETRY_AFTER)) {
      CompletableFuture<Operation> operation =
          CompletableFuture.supplyAsync(() -> get(client), Daemon.executor("test"));
      UdpSocket.Received request = store.receive(Duration.ofSeconds(10)).orElseThrow();
      reply(store, request, response(1, 0, 111));
      reply(store, request, response(2, 1, 222));
      reply(store, request, new byte[5]);
      reply(store, request, response(1, 1, 333));
      assertThat(valueOf(operation.join())).isEqualTo(333);
    }
  }

  private static Operation get(KvClient client) {
    try {
      return client.execute(Request.get(1));
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void reply(UdpSocket store, UdpSocket.Received request, byte[] response)
      throws InterruptedException {
    store.send(request.from(), request.port(), response, Duration.ofSeconds(10));
  }

  private static byte[] response(long client, long sequence, long value) {
    return ByteBuffer.allocate(37)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put(KvClient.encode(client, sequence, Request.time()), 0, 20)
        .put((byte) 0)
        .putLong(value)
        .putLong(value)
        .array();
  }

  @Test
  void givesUpAfterTheTimeoutWithUnknownOutcome() throws Exception {
    Duration timeout = Duration.ofMillis(50);
    try (KvClient client = new KvClient(clients, 1, QUICK, timeout, history)) {
      Operation operation = client.execute(Request.put(1, 1));
      assertThat(operation.answer()).isEmpty();
      assertThat(operation.retries()).isPositive();
    }
    assertThat(history.size()).isEqualTo(1);
  }

  @Test
  void lossyNetworkLeavesAFlawlessHistory() throws Exception {
    try (ToyStore store = new ToyStore(guest, 7, new Faults(10, false))) {
      runWorkload(1_000);
      assertThat(history.retries()).isPositive();
      assertThat(history.unanswered()).isZero();
      assertThat(HistoryChecker.check(history)).isEmpty();

      try (KvClient reader = client(99, QUICK)) {
        KvWorkload.Keepsakes keepsakes = KvWorkload.Keepsakes.check(history, reader);
        assertThat(keepsakes.found()).isPositive();
        assertThat(keepsakes.missing()).isZero();
      }
    }
  }

  @Test
  void findsStoreThatRepeatsRetries() throws Exception {
    try (ToyStore store = new ToyStore(guest, 7, new Faults(10, true))) {
      runWorkload(500);
    }
    assertThat(HistoryChecker.check(history)).isNotEmpty();
  }

  @Test
  void findsStoreThatForgotEverything() throws Exception {
    try (ToyStore store = new ToyStore(guest, 7, Faults.NONE)) {
      runWorkload(500);
    }
    try (ToyStore empty = new ToyStore(guest, 8, Faults.NONE);
        KvClient reader = client(99, QUICK)) {
      KvWorkload.Keepsakes keepsakes = KvWorkload.Keepsakes.check(history, reader);
      assertThat(keepsakes.found()).isZero();
      assertThat(keepsakes.missing()).isPositive();
      assertThat(HistoryChecker.check(history)).isNotEmpty();
    }
  }

  @Test
  void seedDeterminesTheRequestsOfEachClient() {
    assertThat(requests(3, 0)).isEqualTo(requests(3, 0)).isNotEqualTo(requests(3, 1));
    assertThat(requests(3, 0)).extracting(Request::kind).contains(Request.Kind.values());
  }

  private static List<Request> requests(long seed, int client) {
    RequestMix mix = new RequestMix(seed, client, 4);
    List<Request> requests = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      requests.add(mix.next());
    }
    return requests;
  }

  private void runWorkload(int operations) throws InterruptedException {
    List<KvClient> four = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      four.add(client(10 + i, QUICK));
    }
    AnswerTimes answers = new AnswerTimes();
    try (ClientThreads threads = new ClientThreads()) {
      for (int number = 0; number < four.size(); number++) {
        RequestMix mix = new RequestMix(5, number, 3);
        KvWorkload.run(threads, four.get(number), mix, 1_000, answers);
      }
      Wait.until(() -> history.size() >= operations);
      threads.stop(Duration.ofSeconds(30));
    }
    four.forEach(KvClient::close);
  }

  private KvClient client(long id, Duration retryAfter) {
    return new KvClient(clients, id, retryAfter, Duration.ofSeconds(30), history);
  }

  private static long valueOf(Operation operation) {
    Answer answer = operation.answer().orElseThrow();
    assertThat(answer.status()).isEqualTo(Status.OK);
    return answer.value();
  }

  private static boolean deliver(byte[] frame, HostStack to) {
    to.deliver(frame);
    return true;
  }

  private static HostStack host(String mac, String address) {
    return new HostStack(MacAddress.parse(mac), Ipv4Address.parse(address));
  }
}
