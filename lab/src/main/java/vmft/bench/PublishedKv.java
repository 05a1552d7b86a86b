package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import vmft.channel.HostAndPort;
import vmft.check.Operation.Request;
import vmft.check.Operation.Request.Kind;
import vmft.demo.kv.KvClient;
import vmft.demo.scenario.UdpClient;

/** The only client of the guest kv behind a published port. */
public record PublishedKv(HostAndPort port, Duration retryAfter) {
  private static final long CLIENT = 1;

  public PublishedKv(HostAndPort port) {
    this(port, UdpClient.PUBLISHED_RETRY_AFTER);
  }

  /**
   * Adds one to a number in the guest's memory, and returns the sum.
   *
   * @param sequence must grow with each call; the guest recognizes a repeated request by it
   */
  public long addOne(long sequence) throws IOException, InterruptedException {
    byte[] request = KvClient.encode(CLIENT, sequence, new Request(Kind.ADD, 0, 1, 0));
    return UdpClient.sendTo(port, retryAfter, request, it -> KvClient.decode(it, CLIENT, sequence))
        .value();
  }
}
