package vmft.net.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;
import vmft.net.Flow;
import vmft.net.GatewayPort;
import vmft.net.gateway.NativeSocket.Option;
import vmft.packet.EthernetFrame;

/**
 * A private network namespace whose only link leads to the guest, and in which every other address
 * is local. A small child process ({@code namespace.c}) makes it and its sockets. The kernel
 * removes it with this process.
 */
final class Namespace implements AutoCloseable {
  /** How long a connection waits for a guest that does not answer or does not read. */
  private static final Duration MAX_OUTAGE = Duration.ofDays(1);

  private static final int ANSWER_SECONDS = 30;

  private static final Map<String, String> TUNING =
      Map.of(
          "ipv6/conf/default/disable_ipv6", "1",
          // One connection's burst fits into the ring, and into the queues on the guest's side.
          "ipv4/tcp_wmem", "4096 65536 1048576",
          "ipv4/tcp_rmem", "4096 262144 2097152",
          // The round trip shows how busy the guest is, which misleads smarter algorithms.
          "ipv4/tcp_congestion_control", "reno",
          "ipv4/tcp_no_metrics_save", "1",
          "ipv4/tcp_slow_start_after_idle", "0",
          "ipv4/tcp_tw_reuse", "1",
          // Handshakes and closed sockets outlast an outage, too.
          "ipv4/tcp_syn_linear_timeouts", "120",
          "ipv4/tcp_synack_retries", "10",
          "ipv4/tcp_orphan_retries", "100");

  // The ring of PACKET_MMAP, version 2. Only root could give the socket as large a queue.
  private static final int SLOTS = 1024;
  private static final int SLOT_BYTES = 2048;
  private static final int RING_BYTES = SLOTS * SLOT_BYTES;
  private static final int BLOCK_BYTES = 1 << 16;
  private static final int TPACKET_V2 = 1;
  private static final int LENGTH_OFFSET = 8;
  private static final int FRAME_OFFSET = 12;

  private static final int FILE_ACTIONS_BYTES = 80;
  private static final int SIGKILL = 9;

  private final Poller poller;
  private final NativeSocket child;
  private final int process;
  private final NativeSocket link;
  private final long ringAddress;
  private final ByteBuffer ring;

  /** Descriptors that the child has made in advance. */
  private final Deque<Integer> spare = new ArrayDeque<>();

  private int nextSlot;
  private boolean lost;

  /**
   * @throws IOException with one line for the user
   */
  Namespace(Poller poller) throws IOException {
    this.poller = poller;
    int[] ends = new int[2];
    CallFailed.check(
        Libc.SOCKETPAIR.call(Libc.AF_UNIX, Libc.SOCK_SEQPACKET | Libc.O_CLOEXEC, 0, ends));
    try {
      child = new NativeSocket(poller, ends[0]).set(Option.SO_RCVTIMEO, ANSWER_SECONDS, 0, 0, 0);
      process = spawn(ends[1]);
    } finally {
      Libc.CLOSE.call(ends[1]);
    }
    try {
      receiveSockets();
      link = new NativeSocket(poller, spare.remove());
      link.set(Option.PACKET_QDISC_BYPASS, 1).set(Option.PACKET_VERSION, TPACKET_V2);
      link.set(Option.PACKET_RX_RING, BLOCK_BYTES, RING_BYTES / BLOCK_BYTES, SLOT_BYTES, SLOTS);
      ringAddress =
          Libc.MMAP.call(
              0,
              RING_BYTES,
              Libc.PROT_READ | Libc.PROT_WRITE,
              Libc.MAP_SHARED,
              link.descriptor(),
              0);
      CallFailed.check(ringAddress);
    } catch (IOException e) {
      endChild();
      throw new IOException(explain(e.getMessage()), e);
    }
    ring = Native.at(ringAddress, RING_BYTES);
    link.watch(Poller.READABLE, ready -> {}); // the gateway reads after every wait
    child.watch(Poller.READABLE, ready -> lost = true);
  }

  /** Runs the program from memory, so that it needs no folder that allows programs. */
  private static int spawn(int input) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of("vmft-gateway", GatewayPort.GUEST.toString(), GatewayPort.MAC.toString()));
    TUNING.forEach((name, value) -> arguments.addAll(List.of(name, value)));
    int file = CallFailed.check(Libc.MEMFD_CREATE.call("vmft-gateway", Libc.MFD_CLOEXEC));
    try (InputStream resource = Namespace.class.getResourceAsStream("namespace")) {
      ByteBuffer actions = Native.allocate(FILE_ACTIONS_BYTES);
      byte[] program = resource.readAllBytes();
      CallFailed.check(Libc.WRITE.call(file, program, program.length));
      int[] started = {0};
      Libc.POSIX_SPAWN_FILE_ACTIONS_INIT.call(actions);
      Libc.POSIX_SPAWN_FILE_ACTIONS_ADDDUP2.call(actions, input, 0);
      int errno =
          Libc.POSIX_SPAWN.require(
              started,
              "/proc/self/fd/" + file,
              actions,
              0,
              vectorOf(arguments),
              vectorOf(List.of()));
      Libc.POSIX_SPAWN_FILE_ACTIONS_DESTROY.call(actions);
      if (errno != 0) {
        throw new IOException(
            "the gateway cannot start its child process: %s; check the limit of processes, and that vm.memfd_noexec is 0"
                .formatted(Errno.text(errno)));
      }
      return started[0];
    } finally {
      Libc.CLOSE.call(file);
    }
  }

  /** Pointers to these texts, a null pointer, and then the texts. */
  private static ByteBuffer vectorOf(List<String> texts) {
    int at = (texts.size() + 1) * Long.BYTES;
    ByteBuffer vector = Native.allocate(at + String.join(" ", texts).getBytes(UTF_8).length + 1);
    for (String text : texts) {
      byte[] bytes = text.getBytes(UTF_8);
      vector.putLong(Native.addressOf(vector) + at).put(at, bytes);
      at += bytes.length + 1;
    }
    return vector;
  }

  private static String explain(String reason) {
    String advice =
        reason.contains("not supported")
            ? "as root, run: modprobe veth"
            : "it needs user namespaces, which containers and AppArmor may forbid; allow them, or use --address or --tap";
    return "the gateway does not start (%s); %s".formatted(reason, advice);
  }

  private void receiveSockets() throws IOException {
    lost = true; // unless sockets arrive
    MessageBuffer.Message answer =
        child.receive().orElseThrow(() -> new IOException("its child process does not answer"));
    ByteBuffer rights = ByteBuffer.wrap(answer.control()).order(ByteOrder.nativeOrder());
    long end = rights.hasRemaining() ? rights.getLong(0) : 0;
    for (int at = MessageBuffer.CONTROL_HEADER_BYTES; at < end; at += Integer.BYTES) {
      spare.add(rights.getInt(at));
    }
    if (spare.isEmpty()) {
      String reason = new String(answer.data(), UTF_8);
      throw new IOException(reason.isBlank() ? "its child process has sent no socket" : reason);
    }
    lost = false;
  }

  /** Whether the child has failed, so that there will be no more sockets. */
  boolean isLost() {
    return lost;
  }

  /** A TCP socket with the address and port of a flow's peer. */
  NativeSocket socketOfPeer(Flow flow) throws IOException {
    if (spare.isEmpty()) {
      child.send(new byte[1]);
      receiveSockets();
    }
    return Relay.prepare(new NativeSocket(poller, spare.remove()))
        .set(Option.SO_REUSEADDR, 1)
        .set(Option.TCP_USER_TIMEOUT, (int) MAX_OUTAGE.toMillis())
        .bind(Addresses.socketAddress(flow.peer(), flow.peerPort()));
  }

  /** Passes a frame of the guest to the kernel. */
  void send(byte[] frame) {
    boolean addressed = EthernetFrame.destinationOf(frame).equals(GatewayPort.MAC);
    link.send(addressed ? frame : EthernetFrame.addressTo(GatewayPort.MAC, frame.clone()));
  }

  /** The kernel's next frame for the guest, which lacks its destination; null if none waits. */
  byte[] receive() {
    int slot = nextSlot * SLOT_BYTES;
    boolean filled = (ring.getInt(slot) & 1) != 0;
    VarHandle.acquireFence();
    if (!filled) {
      return null;
    }
    byte[] frame = new byte[ring.getInt(slot + LENGTH_OFFSET)];
    ring.get(slot + ring.getShort(slot + FRAME_OFFSET), frame);
    VarHandle.releaseFence();
    ring.putInt(slot, 0);
    nextSlot = (nextSlot + 1) % SLOTS;
    return frame;
  }

  private void endChild() {
    Libc.KILL.call(process, SIGKILL);
    Libc.WAITPID.call(process, 0, 0);
  }

  /** The poller closes the sockets that are in use. */
  @Override
  public void close() {
    endChild();
    spare.forEach(Libc.CLOSE::call);
    Libc.MUNMAP.call(ringAddress, RING_BYTES);
  }
}
