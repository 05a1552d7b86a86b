package vmft.channel.netty;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.tls.Sockets;

/**
 * Sends and receives heartbeats over UDP. Datagrams may be lost, duplicated or reordered; invalid
 * ones are ignored. With a key, each ends with an HMAC-SHA256. Methods may be called from any
 * thread.
 */
public final class HeartbeatSocket implements AutoCloseable {
  private static final String MAC = "HmacSHA256";
  private static final int MAC_BYTES = 32;

  private final EventLoopGroup network = Sockets.thread("heartbeat");
  private final Supplier<byte[]> key;
  private Channel socket;

  /** Set up for {@link #macSecret}, which costs more than a heartbeat. Guarded by this. */
  private Mac mac;

  private byte[] macSecret;

  private HeartbeatSocket(Supplier<byte[]> key) {
    this.key = key;
  }

  /**
   * Opens a socket.
   *
   * @param address with port 0, the operating system chooses one; see {@link #port()}
   * @param key returns the secret shared with the present partner; null if heartbeats are not
   *     authenticated. See {@link LogChannel#heartbeatKey}.
   * @param listener receives each heartbeat and its sender's address, on the network thread. It
   *     must check machine and term.
   */
  public static HeartbeatSocket open(
      HostAndPort address, Supplier<byte[]> key, BiConsumer<Heartbeat, InetSocketAddress> listener)
      throws IOException {
    HeartbeatSocket opened = new HeartbeatSocket(key);
    Bootstrap bootstrap =
        new Bootstrap()
            .group(opened.network)
            .channel(NioDatagramChannel.class)
            .handler(opened.new Receiver(listener));
    opened.socket = Sockets.bind(bootstrap, address.toListenAddress());
    return opened;
  }

  public int port() {
    return ((InetSocketAddress) socket.localAddress()).getPort();
  }

  public void send(Heartbeat heartbeat, InetSocketAddress to) {
    byte[] content = heartbeat.encode();
    byte[] secret = key.get();
    ByteBuf datagram =
        secret == null
            ? Unpooled.wrappedBuffer(content)
            : Unpooled.wrappedBuffer(content, mac(secret, ByteBuffer.wrap(content)));
    var unused = socket.writeAndFlush(new DatagramPacket(datagram, to));
  }

  private synchronized byte[] mac(byte[] secret, ByteBuffer content) {
    try {
      if (!Arrays.equals(secret, macSecret)) {
        mac = Mac.getInstance(MAC);
        mac.init(new SecretKeySpec(secret, MAC));
        macSecret = secret;
      }
      mac.update(content);
      return mac.doFinal();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every JDK has this algorithm
    }
  }

  /** Returns the content of a datagram; empty if the present partner has not sent it. */
  private Optional<ByteBuffer> authenticate(ByteBuffer datagram) {
    byte[] secret = key.get();
    if (secret == null) {
      return Optional.of(datagram);
    }
    int end = datagram.remaining() - MAC_BYTES;
    if (end < 0) {
      return Optional.empty();
    }
    byte[] found = new byte[MAC_BYTES];
    datagram.get(end, found);
    ByteBuffer content = datagram.slice(0, end);
    return MessageDigest.isEqual(found, mac(secret, content.duplicate()))
        ? Optional.of(content)
        : Optional.empty();
  }

  @Override
  public void close() {
    socket.close().awaitUninterruptibly();
    Sockets.stop(network);
  }

  private final class Receiver extends SimpleChannelInboundHandler<DatagramPacket> {
    private final BiConsumer<Heartbeat, InetSocketAddress> listener;

    Receiver(BiConsumer<Heartbeat, InetSocketAddress> listener) {
      super(DatagramPacket.class);
      this.listener = listener;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket datagram) {
      authenticate(datagram.content().nioBuffer())
          .flatMap(Heartbeat::decode)
          .ifPresent(heartbeat -> listener.accept(heartbeat, datagram.sender()));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      // For example "port unreachable" from a dead partner. The missing heartbeats tell as much.
    }
  }
}
