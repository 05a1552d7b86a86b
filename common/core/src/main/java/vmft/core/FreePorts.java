package vmft.core;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Finds ports for servers that start later, or restart. No other process gets one of them from this
 * class while this process lives, and no outgoing connection does. Thread-safe.
 */
public final class FreePorts {
  private static final int FIRST = 12_000;

  /** Outgoing connections get ports from 32,768 on. */
  private static final int END = 32_000;

  /** A process owns a block of ports by binding the last one. */
  private static final int BLOCK = 20;

  private static final List<Socket> OWNED = new ArrayList<>();
  private static final Deque<Integer> UNUSED = new ArrayDeque<>();

  private FreePorts() {}

  /**
   * A port that is free for TCP and UDP on loopback. Never returns the same port twice.
   *
   * @throws VmftException if there is none
   */
  public static synchronized int next() {
    int port;
    do {
      if (UNUSED.isEmpty()) {
        int first = ownBlock();
        IntStream.range(first, first + BLOCK - 1).forEach(UNUSED::add);
      }
      port = UNUSED.remove();
    } while (!isFree(onLoopback(port)));
    return port;
  }

  private static int ownBlock() {
    int blocks = (END - FIRST) / BLOCK;
    int start = ThreadLocalRandom.current().nextInt(blocks);
    for (int tried = 0; tried < blocks; tried++) {
      int first = FIRST + (start + tried) % blocks * BLOCK;
      if (own(first + BLOCK - 1)) {
        return first;
      }
    }
    throw new VmftException(
        Failure.UNREACHABLE, "found no free port between %d and %d".formatted(FIRST, END));
  }

  private static boolean own(int port) {
    Socket socket = new Socket();
    try {
      socket.bind(onLoopback(port));
      return OWNED.add(socket);
    } catch (IOException taken) {
      try {
        socket.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return false;
    }
  }

  /**
   * Whether a server could listen at this address, over TCP and UDP. A process that another thread
   * starts holds both sockets for a moment longer. The one for TCP does not listen, so that it
   * keeps no server out.
   */
  public static boolean isFree(InetSocketAddress address) {
    try (Socket tcp = new Socket(Proxy.NO_PROXY);
        DatagramSocket udp = new DatagramSocket(null)) {
      tcp.setReuseAddress(true);
      tcp.bind(address);
      udp.bind(address);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static InetSocketAddress onLoopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }
}
