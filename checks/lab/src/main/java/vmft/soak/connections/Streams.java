package vmft.soak.connections;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.Subprocess;

/** The traffic of the rules about single TCP connections. */
final class Streams {
  /** A number of bytes that is more than all buffers between server and client hold. */
  private static final int WINDOW_FILLER_BYTES = 12_000_000;

  private static final Duration LONGEST_STALL = Duration.ofSeconds(8);
  private static final Duration PULSE = Duration.ofMillis(200);

  private Streams() {}

  static void bothDirections(Client client, Conversation server)
      throws IOException, InterruptedException {
    Payload up = client.payload(500_000 + client.random.nextInt(500_000));
    Payload down = client.payload(up.size());
    server.order("exchange %d %s; say ok", down.offset(), up);
    client.together(List.of(() -> server.send(up), () -> server.expect(down)));
    server.expectLine("ok");
  }

  /** Requests and answers from one byte to 128 KiB, with pauses of both ends. */
  static void randomDialogue(Client client, Conversation server)
      throws IOException, InterruptedException {
    Random random = client.random;
    for (int turn = 0; turn < 15; turn++) {
      Payload request = client.payload(1 + random.nextInt(1 << random.nextInt(18)));
      Payload answer = client.payload(1 + random.nextInt(1 << random.nextInt(18)));
      server.order("pause %d; expect %s; say ok; send %s", random.nextInt(100), request, answer);
      server.send(request);
      Thread.sleep(random.nextInt(100));
      server.expectLine("ok");
      server.expect(answer);
    }
  }

  /** Acts like a consumer of a message broker, whose small receipts cross a backlog of messages. */
  static void consumer(Client client) throws IOException, InterruptedException {
    int count = 1_000;
    int perBurst = 20;
    Conversation server = client.connect();
    Payload message = client.payload(100);
    Payload receipt = client.payload(8);
    server.order(
        "drip %d %d 10 %d; expect %d %d; say ok",
        message.offset(),
        perBurst * message.size(),
        count / perBurst,
        receipt.offset(),
        count * receipt.size());
    for (int i = 0; i < count; i++) {
      server.expect(message);
      Thread.sleep(1);
      server.send(receipt);
      message = message.next();
      receipt = receipt.next();
    }
    server.expectLine("ok");
  }

  /**
   * Runs such a consumer on each host, because loopback has other segment sizes and windows than a
   * cable.
   */
  static void consumersOnHosts(Client client, String address)
      throws IOException, InterruptedException {
    String script = Programs.source(Streams.class, "consumer.py");
    for (String host :
        client.target.isMachine() ? HostGroup.NAMES : List.of(client.target.home())) {
      Payload messages = client.payload(40_000);
      String port = Integer.toString(client.target.port());
      List<String> command =
          Programs.concat(
              Lab.on(host),
              "python3",
              "-Sc",
              script,
              address,
              port,
              Long.toString(messages.offset()));
      Subprocess.Outcome consumer = new Subprocess(command).reading(messages.bytes()).run();
      if (consumer.exitCode() != 0) {
        throw new IOException("on " + host + ": " + consumer.lastLine());
      }
    }
  }

  /** Two lengths, because one pause may end just before the sender probes the window anyway. */
  static void pausedDownloads(Client client, Duration pause)
      throws IOException, InterruptedException {
    Payload file = client.payload(WINDOW_FILLER_BYTES);
    client.together(
        List.of(
            () -> pausedDownload(client, file, pause),
            () -> pausedDownload(client, file, pause.multipliedBy(7).dividedBy(10))));
  }

  private static void pausedDownload(Client client, Payload file, Duration pause)
      throws IOException, InterruptedException {
    Conversation server = client.connect();
    server.order("send %s", file);
    Thread.sleep(pause.toMillis());
    if (!client.phase.isCalm()) {
      server.expect(file);
      return;
    }
    AtomicLong answers = new AtomicLong();
    AtomicBoolean done = new AtomicBoolean();
    Conversation other = client.connect();
    client.together(
        List.of(
            () -> {
              while (!done.get()) {
                other.order("say ok");
                other.expectLine("ok");
                answers.incrementAndGet();
                Thread.sleep(PULSE);
              }
            },
            () -> {
              try {
                resume(server, file, answers);
              } finally {
                done.set(true);
              }
            }));
  }

  /**
   * Measures a stall in the answers of the same server on another connection. By the clock, a busy
   * computer would look like a lost window update.
   */
  private static void resume(Conversation server, Payload file, AtomicLong answers)
      throws IOException {
    for (Payload chunk : file.chunks()) {
      long before = answers.get();
      server.expect(chunk);
      Duration stall = PULSE.multipliedBy(answers.get() - before);
      if (stall.compareTo(LONGEST_STALL) > 0) {
        throw new IOException(
            "it stalled for %d s after the pause, while the server answered others"
                .formatted(stall.toSeconds()));
      }
    }
  }

  static void pausedUpload(Client client, Duration pause) throws IOException, InterruptedException {
    Conversation server = client.connect();
    Payload file = client.payload(WINDOW_FILLER_BYTES / 2);
    server.order("pause %d; expect %s; say ok", pause.toMillis(), file);
    client.together(
        List.of(
            () -> server.send(file),
            () -> {
              Thread.sleep(pause.toMillis());
              server.expectLine("ok");
            }));
  }

  static void answerAfterHalfClose(Client client, Conversation server, Duration delay)
      throws IOException, InterruptedException {
    Payload request = client.payload(3_000);
    Payload answer = client.payload(100_000);
    server.order("expect %s; expect_end; pause %d; send %s", request, delay.toMillis(), answer);
    server.send(request);
    server.halfClose();
    Thread.sleep(delay.toMillis());
    server.expect(answer);
    server.expectEnd();
  }

  static void uploadAfterHalfClose(Client client, Conversation server, Duration delay)
      throws IOException, InterruptedException {
    Payload late = client.payload(100_000);
    int key = client.random.nextInt(Integer.MAX_VALUE);
    server.order("name %d; half_close; expect %s", key, late);
    server.expectEnd();
    Thread.sleep(delay.toMillis());
    server.send(late);
    server.halfClose();
    expectEnding(client, key, "end");
  }

  static void resetByClient(Client client, Conversation server)
      throws IOException, InterruptedException {
    int key = client.random.nextInt(Integer.MAX_VALUE);
    server.order("name %d; say ok", key);
    server.expectLine("ok");
    server.reset();
    expectEnding(client, key, "ConnectionResetError");
  }

  static void resetByServer(Client client, Conversation server) throws IOException {
    server.download(client.payload(100));
    server.order("reset");
    server.expectReset();
  }

  private static void expectEnding(Client client, int key, String wanted)
      throws IOException, InterruptedException {
    Conversation control = client.connect();
    control.order("ending %d", key);
    control.expectLine(wanted);
  }

  static void refusal(Client client) throws IOException, InterruptedException {
    Conversation control = client.connect();
    control.order("dial %s %d", Site.CLIENT, Site.CLOSED_PORT);
    control.expectLine("ConnectionRefusedError");
  }

  static void keepsAddress(Client client, String from) throws IOException, InterruptedException {
    Conversation server = client.connect(from, client.target.ipv4(), client.target.port());
    server.order("who");
    server.expectLine(from);
  }

  /** The server speaks first after the silence, so no packet of the client reopens the way. */
  static void lateNews(Client client, Conversation server, Duration silence)
      throws IOException, InterruptedException {
    Payload news = client.payload(3_000);
    server.order("pause %d; send %s", silence.toMillis(), news);
    Thread.sleep(silence.toMillis());
    server.expect(news);
    server.upload(client.payload(3_000));
  }
}
