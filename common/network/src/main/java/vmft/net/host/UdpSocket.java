package vmft.net.host;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import vmft.packet.Ipv4Address;
import vmft.packet.UdpDatagram;

/** A UDP port of a {@link HostStack}. Thread-safe. */
public final class UdpSocket implements AutoCloseable {
  /** Datagrams queued for the reader, about as many as a kernel's socket buffer holds. */
  private static final int QUEUE_LENGTH = 256;

  private final HostStack stack;
  private final int port;
  private final BlockingQueue<Received> arrived = new ArrayBlockingQueue<>(QUEUE_LENGTH);

  /** A datagram with its sender. */
  public record Received(Ipv4Address from, int port, byte[] payload) {}

  UdpSocket(HostStack stack, int port) {
    this.stack = stack;
    this.port = port;
  }

  public int port() {
    return port;
  }

  /**
   * Sends a datagram.
   *
   * @param timeout for resolving the receiver's Ethernet address
   * @return false if the datagram did not leave this host
   */
  public boolean send(Ipv4Address to, int toPort, byte[] payload, Duration timeout)
      throws InterruptedException {
    UdpDatagram datagram = new UdpDatagram(port, toPort, payload);
    return stack.send(datagram.toPacket(stack.address(), to), timeout);
  }

  /** The next datagram; empty after the timeout. */
  public Optional<Received> receive(Duration timeout) throws InterruptedException {
    return Optional.ofNullable(arrived.poll(timeout.toNanos(), TimeUnit.NANOSECONDS));
  }

  /** Queues a datagram for the reader, or drops it if the queue is full. */
  void deposit(Ipv4Address from, UdpDatagram datagram) {
    var _ = arrived.offer(new Received(from, datagram.sourcePort(), datagram.payload()));
  }

  /** Frees the port. */
  @Override
  public void close() {
    stack.release(this);
  }
}
