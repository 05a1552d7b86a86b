package vmft.soak.connections;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import vmft.core.Daemon;

/** A name server of the lab's hosts, over UDP and TCP. A name's first label decides its answer. */
final class NameServer implements Closeable {
  private static final int PORT = 53;

  // See RFC 1035, section 4.
  private static final int HEADER_BYTES = 12;
  private static final int RECORD_BYTES = 16;
  private static final int MAX_UDP_BYTES = 512;
  private static final int RECURSIVE_ANSWER = 0x8180;
  private static final int TRUNCATED = 0x0200;
  private static final int NO_SUCH_NAME = 3;
  private static final int TYPE_A_CLASS_IN = 0x0001_0001;
  private static final short NAME_OF_QUESTION = (short) (0xc000 | HEADER_BYTES);

  /** A first label. */
  enum Name {
    SMALL(2),
    /** A name whose answer is so large that it needs TCP. */
    LARGE(150),
    /** The first server is silent about it, as if it were down. */
    SECOND(1),
    UNKNOWN(0);

    private final int count;

    Name(int count) {
      this.count = count;
    }

    List<String> addresses() {
      return IntStream.range(100, 100 + count).mapToObj(it -> "192.0.2." + it).toList();
    }
  }

  private final boolean isFirst;
  private final DatagramSocket udp;
  private final ServerSocket tcp;

  NameServer(String address, boolean isFirst) throws IOException {
    this.isFirst = isFirst;
    udp = new DatagramSocket(new InetSocketAddress(address, PORT));
    tcp = new ServerSocket(PORT, 0, udp.getLocalAddress());
    Daemon.start("names-udp", this::serveDatagrams);
    Daemon.start("names-tcp", this::acceptConnections);
  }

  private void serveDatagrams() {
    while (!udp.isClosed()) {
      try {
        DatagramPacket packet = new DatagramPacket(new byte[MAX_UDP_BYTES], MAX_UDP_BYTES);
        udp.receive(packet);
        if (!isFirst || nameIn(packet.getData()) != Name.SECOND) {
          packet.setData(answer(packet.getData(), MAX_UDP_BYTES));
          udp.send(packet);
        }
      } catch (IOException e) {
        // The resolver asks again.
      }
    }
  }

  private void acceptConnections() {
    try {
      while (true) {
        Socket socket = tcp.accept();
        Daemon.start("names-connection", () -> serve(socket));
      }
    } catch (IOException e) {
      // This server is closed.
    }
  }

  private static void serve(Socket socket) {
    try (socket) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      while (true) {
        byte[] answer = answer(in.readNBytes(in.readUnsignedShort()), Short.MAX_VALUE);
        out.writeShort(answer.length);
        out.write(answer);
      }
    } catch (IOException e) {
      // The resolver has closed its connection.
    }
  }

  private static Name nameIn(byte[] query) {
    String label = new String(query, HEADER_BYTES + 1, query[HEADER_BYTES], US_ASCII);
    return Stream.of(Name.values())
        .filter(it -> it.name().equalsIgnoreCase(label))
        .findAny()
        .orElse(Name.UNKNOWN);
  }

  private static byte[] answer(byte[] query, int maxBytes) throws IOException {
    int nameEnd = HEADER_BYTES;
    while (query[nameEnd] != 0) {
      nameEnd += 1 + query[nameEnd];
    }
    int questionEnd = nameEnd + 1 + Integer.BYTES;
    List<String> addresses = nameIn(query).addresses();
    int flags = RECURSIVE_ANSWER | (addresses.isEmpty() ? NO_SUCH_NAME : 0);
    if (questionEnd + addresses.size() * RECORD_BYTES > maxBytes) {
      flags |= TRUNCATED;
      addresses = List.of();
    }
    ByteBuffer answer = ByteBuffer.allocate(questionEnd + addresses.size() * RECORD_BYTES);
    answer.put(query, 0, 2).putShort((short) flags);
    answer.putShort((short) 1).putShort((short) addresses.size()).putInt(0);
    answer.put(query, HEADER_BYTES, questionEnd - HEADER_BYTES);
    for (String address : addresses) {
      answer.putShort(NAME_OF_QUESTION).putInt(TYPE_A_CLASS_IN).putInt(0).putShort((short) 4);
      answer.put(InetAddress.getAllByName(address)[0].getAddress());
    }
    return answer.array();
  }

  @Override
  public void close() throws IOException {
    udp.close();
    tcp.close();
  }
}
