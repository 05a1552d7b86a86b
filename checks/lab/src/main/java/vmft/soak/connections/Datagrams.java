package vmft.soak.connections;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The traffic of the rules about UDP and names. */
final class Datagrams {
  private static final int LARGEST = 65_507;

  /**
   * The sizes of datagrams to try. They lie around the limits of the smallest frame, of the first
   * fragments, and of a datagram.
   */
  private static final List<Integer> EDGES =
      List.of(1, 17, 18, 19, 512, 1452, 1453, 1472, 1473, 2952, 2953, 4000, LARGEST, 0);

  /** The last wait for a datagram that TCP has overtaken. Another thread of the server sends it. */
  private static final int GRACE_MILLIS = 3_000;

  private Datagrams() {}

  private static List<Payload> eachSize(Client client) {
    Stream<Integer> random =
        IntStream.rangeClosed(8, 16)
            .mapToObj(bits -> client.random.nextInt(Math.min(LARGEST, 1 << bits)));
    return Stream.concat(EDGES.stream(), random).map(client::payload).toList();
  }

  static void echoes(Client client, String host) throws IOException, InterruptedException {
    for (Payload payload : eachSize(client)) {
      ask(client, new InetSocketAddress(host, client.target.port()), payload.bytes(), payload);
    }
  }

  /** Sends small requests that ask for answers of these sizes. */
  static void answers(Client client, int port, int... sizes)
      throws IOException, InterruptedException {
    for (int size : sizes) {
      Payload answer = client.payload(size);
      ask(
          client,
          new InetSocketAddress(client.target.ipv4(), port),
          ("send " + answer).getBytes(US_ASCII),
          answer);
    }
  }

  /** Each attempt has its own socket, which no late answer to an earlier one reaches. */
  private static void ask(Client client, InetSocketAddress server, byte[] request, Payload answer)
      throws IOException, InterruptedException {
    client.despiteLoss(() -> {
      DatagramSocket socket = client.own(new DatagramSocket());
      socket.send(new DatagramPacket(request, request.length, server));
      SocketAddress sender = receive(client, socket, answer);
      Conversation.requireEqual(server.toString(), sender.toString());
    });
  }

  /** Returns the sender. */
  private static SocketAddress receive(Client client, DatagramSocket socket, Payload wanted)
      throws IOException, InterruptedException {
    DatagramPacket packet = new DatagramPacket(new byte[LARGEST + 1], LARGEST + 1);
    if (!arrives(socket, packet, Client.DATAGRAM_TIMEOUT_MILLIS)) {
      client.overtakeDatagrams();
      if (!arrives(socket, packet, GRACE_MILLIS)) {
        throw new SocketTimeoutException(
            "a datagram of " + wanted.size() + " bytes did not arrive");
      }
    }
    wanted.verify(Arrays.copyOf(packet.getData(), packet.getLength()));
    return packet.getSocketAddress();
  }

  private static boolean arrives(DatagramSocket socket, DatagramPacket packet, int millis)
      throws IOException {
    socket.setSoTimeout(millis);
    try {
      socket.receive(packet);
      return true;
    } catch (SocketTimeoutException _) {
      return false;
    }
  }

  /** The server sends a datagram of each size, and gets one back. */
  static void ownDatagrams(Client client) throws IOException, InterruptedException {
    for (Payload payload : eachSize(client)) {
      client.despiteLoss(() -> {
        try (Conversation server = client.connect()) {
          DatagramSocket collector = client.own(new DatagramSocket());
          SocketAddress sender = collect(client, server, collector, payload);
          Payload answer = payload.next();
          collector.send(new DatagramPacket(answer.bytes(), answer.size(), sender));
          server.order("expect_datagram %s %d", answer, Client.DATAGRAM_TIMEOUT_MILLIS);
          expectAnswer(client, server, "ok");
        }
      });
    }
  }

  private static SocketAddress collect(
      Client client, Conversation server, DatagramSocket collector, Payload payload)
      throws IOException, InterruptedException {
    server.order(
        "send_datagram %s %d %s; say sent", Site.CLIENT, collector.getLocalPort(), payload);
    server.expectLine("sent");
    return receive(client, collector, payload);
  }

  /**
   * The server sends from the same ports before and after a silence. A gateway that has closed
   * their sockets meanwhile may have given the descriptors to new TCP connections.
   */
  static void afterSilence(Client client, Duration silence)
      throws IOException, InterruptedException {
    List<Tasks.Action> senders = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      Conversation server = client.connect();
      DatagramSocket collector = client.own(new DatagramSocket());
      Payload payload = client.payload(100);
      senders.add(() -> client.despiteLoss(() -> collect(client, server, collector, payload)));
    }
    client.together(senders);
    Thread.sleep(silence.toMillis());
    List<Conversation> bystanders = new ArrayList<>();
    while (bystanders.size() < 200) {
      bystanders.addAll(Crowds.openBatch(client, bystanders.size()));
    }
    try {
      client.together(senders);
    } finally {
      requireNothingUnread(bystanders); // the worse fault
    }
    Crowds.greet(client, bystanders);
  }

  private static void requireNothingUnread(List<Conversation> bystanders) throws IOException {
    for (Conversation bystander : bystanders) {
      if (bystander.unreadBytes() > 0) {
        throw new IOException(
            "an unrelated TCP client got %d bytes".formatted(bystander.unreadBytes()));
      }
    }
  }

  /** The server asks the resolver of its C library. */
  static void lookUp(Client client, NameServer.Name name) throws IOException, InterruptedException {
    Conversation server = client.connect();
    client.despiteLoss(() -> {
      server.order("look_up %s.%d.test.", name, client.random.nextInt(Integer.MAX_VALUE));
      expectAnswer(
          client,
          server,
          name.addresses().isEmpty() ? "unknown" : String.join(" ", name.addresses()));
    });
  }

  private static void expectAnswer(Client client, Conversation server, String wanted)
      throws IOException, InterruptedException {
    String found = server.line();
    if (found.equals("no answer")) {
      client.overtakeDatagrams();
      throw new SocketTimeoutException("the server got no answer");
    }
    Conversation.requireEqual(wanted, found);
  }
}
