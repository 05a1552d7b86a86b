package vmft.soak.connections;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import vmft.cluster.ConsoleProcess;

/** Connections that carry data for a whole phase, so that each takeover loses some of it. */
final class SteadyStreams {
  /** The interval between two messages. It is shorter than the loss of frames before a takeover. */
  static final int INTERVAL_MILLIS = 500;

  private static final int BURST_BYTES = 8_000;
  private static final int BURSTS_PER_RECEIPT = 4;

  private SteadyStreams() {}

  static void download(Client client, Conversation server)
      throws IOException, InterruptedException {
    receive(client, server, "download", BURST_BYTES);
  }

  static void subscription(Client client, Conversation server)
      throws IOException, InterruptedException {
    receive(client, server, "subscription", 10);
  }

  private static void receive(Client client, Conversation server, String name, int bytes)
      throws IOException, InterruptedException {
    Payload first = client.payload(bytes);
    Iterator<Payload> bursts = Stream.iterate(first, Payload::next).iterator();
    server.order("drip %s %d %d", first, INTERVAL_MILLIS, Integer.MAX_VALUE);
    repeat(client, name, () -> server.expect(bursts.next()));
  }

  static void upload(Client client, Conversation server) throws IOException, InterruptedException {
    repeat(
        client,
        "upload",
        () -> {
          Payload burst = client.payload(BURST_BYTES);
          server.order("expect %d %d; say ok", burst.offset(), BURSTS_PER_RECEIPT * BURST_BYTES);
          for (int i = 0; i < BURSTS_PER_RECEIPT; i++) {
            Thread.sleep(INTERVAL_MILLIS);
            server.send(burst);
            burst = burst.next();
          }
          server.expectLine("ok");
        });
  }

  /** The client sends nothing, so read waits like sleep, but starts no process. */
  static void ssh(Client client) throws IOException, InterruptedException {
    String count = "n=0; while echo $n; do n=$((n + 1)); read -t 1 _; done";
    ConsoleProcess ssh =
        new ConsoleProcess(Servers.ssh(client.target, count), Path.of("/dev/null"));
    client.own(ssh::close);
    AtomicLong next = new AtomicLong();
    repeat(
        client,
        "ssh",
        () -> {
          long number = next.getAndIncrement();
          Conversation.requireEqual(
              Long.toString(number),
              ssh.await(number, any -> true, client.phase.patience())
                  .map(ConsoleProcess.Line::text)
                  .orElse(""));
        });
  }

  private static void repeat(Client client, String name, Tasks.Action step)
      throws IOException, InterruptedException {
    String stream = client.target.name() + " " + name;
    try {
      do {
        client.phase.noteProgress(stream);
        step.run();
      } while (!client.phase.isOver());
    } finally {
      client.phase.forget(stream);
    }
  }
}
