package vmft.nbd.server.netty;

import static vmft.testing.Fuzzing.check;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Request;
import vmft.testing.Steps;

/**
 * Sends any steps to a server as well-formed requests, many at a time, and compares each reply with
 * a model of the disk.
 */
final class ModelledDisk {
  /**
   * The disk's size. It is no power of two, and more than the server's event loop reads or writes
   * by itself.
   */
  static final int BYTES = 301 << 10;

  /** Replies that the sockets can hold while the client is still sending. */
  private static final int MAX_UNREAD_BYTES = 32 << 10;

  private static final List<Integer> TYPES =
      List.of(
          Request.READ,
          Request.READ,
          Request.WRITE,
          Request.WRITE,
          Request.WRITE_ZEROES,
          Request.TRIM,
          Request.BLOCK_STATUS,
          Request.FLUSH,
          Request.CACHE,
          0xffff);

  private final RawClient client;
  private final boolean structured;
  private final byte[] content = new byte[BYTES];

  /** Trimmed bytes may have any value. */
  private final BitSet unknown = new BitSet();

  private final Map<Long, Request> pending = new HashMap<>();
  private int writes;

  private ModelledDisk(RawClient client, boolean structured) {
    this.client = client;
    this.structured = structured;
  }

  /** Uses the export {@code disk}, which has {@link #BYTES}. */
  static void exercise(InetSocketAddress server, Steps steps) throws IOException {
    boolean structured = steps.flag();
    try (RawClient client =
        structured ? RawClient.openStructured(server, "disk") : RawClient.open(server, "disk")) {
      ModelledDisk disk = new ModelledDisk(client, structured);
      disk.send(new Request(Request.WRITE_ZEROES, 0, 0, BYTES), 0);
      while (steps.next()) {
        disk.send(request(steps), steps.pick(64));
      }
      disk.awaitReplies();
      disk.send(new Request(Request.READ, 0, 0, BYTES), 0);
      client.send(new Request(Request.DISCONNECT, 1, 0, 0));
      disk.awaitReplies();
      check(client.isEnded(), "connection stays open");
    }
  }

  private static Request request(Steps steps) {
    int type = steps.pick(TYPES);
    int flags = steps.pick(4) == 0 ? 1 << steps.pick(6) : 0;
    long cookie = steps.number();
    if (type == Request.FLUSH) {
      return new Request(flags, type, cookie, 0, 0);
    }
    if (steps.pick(8) == 0) {
      long length = type == Request.WRITE ? steps.upTo(2 * BYTES) : steps.number() & 0xffff_ffffL;
      return new Request(flags, type, cookie, steps.number(), length);
    }
    int offset = steps.upTo(BYTES);
    return new Request(flags, type, cookie, offset, steps.upTo(BYTES - offset));
  }

  /**
   * @param split the request leaves in two parts, and the first has so many bytes
   */
  private void send(Request request, int split) throws IOException {
    long unread = pending.values().stream().mapToLong(it -> 200 + replyBytes(it)).sum();
    if (unread > MAX_UNREAD_BYTES
        || pending.values().stream().anyMatch(it -> conflict(it, request))) {
      awaitReplies();
    }
    byte[] data = new byte[(int) request.payload()];
    writes++;
    for (int i = 0; i < data.length; i++) {
      data[i] = (byte) (writes + i / 3);
    }
    ByteBuffer bytes = ByteBuffer.allocate(Request.BYTES + data.length);
    request.encode(bytes);
    bytes.put(data).flip();
    int first = Math.min(split, bytes.limit());
    client.send(bytes.slice(0, first));
    client.send(bytes.position(first));
    pending.put(request.cookie(), request);
    if (request.modifies() && expected(request) == NbdError.OK) {
      int from = (int) request.offset();
      int length = (int) request.length();
      System.arraycopy(Arrays.copyOf(data, length), 0, content, from, length);
      unknown.set(from, from + length, request.type() == Request.TRIM);
    }
  }

  /** The server may execute pending requests in any order. */
  private static boolean conflict(Request one, Request other) {
    return one.cookie() == other.cookie()
        || ((one.modifies() || other.modifies())
            && one.offset() < other.offset() + other.length()
            && other.offset() < one.offset() + one.length());
  }

  private int replyBytes(Request request) {
    return request.type() == Request.READ && expected(request) == NbdError.OK
        ? (int) request.length()
        : 0;
  }

  private NbdError expected(Request request) {
    int type = request.type();
    int flags =
        switch (type) {
          case Request.READ -> structured ? Request.FLAG_DF : 0;
          case Request.WRITE, Request.TRIM, Request.FLUSH -> 0;
          case Request.WRITE_ZEROES -> Request.FLAG_NO_HOLE;
          case Request.BLOCK_STATUS ->
              structured && request.length() > 0 ? Request.FLAG_REQ_ONE : -1;
          default -> -1;
        };
    if (flags < 0 || (request.flags() & ~(flags | Request.FLAG_FUA)) != 0) {
      return NbdError.EINVAL;
    }
    if (request.offset() < 0 || request.offset() > BYTES - request.length()) {
      return type == Request.WRITE || type == Request.WRITE_ZEROES
          ? NbdError.ENOSPC
          : NbdError.EINVAL;
    }
    return NbdError.OK;
  }

  private void awaitReplies() throws IOException {
    while (!pending.isEmpty()) {
      RawClient.Reply reply = client.replyOf(cookie -> replyBytes(asked(cookie)));
      Request request = asked(reply.cookie());
      pending.remove(reply.cookie());
      check(reply.error() == expected(request), "%s: found %s", request, reply);
      check(
          reply.data().length == replyBytes(request), "%s: bytes=%d", request, reply.data().length);
      for (int i = 0; i < reply.data().length; i++) {
        int at = (int) request.offset() + i;
        if (reply.data()[i] != content[at]) {
          check(unknown.get(at), "%s: wrong byte at %d", request, at);
        }
      }
    }
  }

  private Request asked(long cookie) {
    check(pending.containsKey(cookie), "reply without a request: cookie=%d", cookie);
    return pending.get(cookie);
  }
}
