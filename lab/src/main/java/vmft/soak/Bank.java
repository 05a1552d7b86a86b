package vmft.soak;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import vmft.demo.bank.BankClient;
import vmft.demo.bank.BankClient.Response;
import vmft.demo.bank.BankClient.Status;
import vmft.demo.harness.Await;
import vmft.demo.hosts.LabHosts;
import vmft.demo.scenario.ClientThreads;
import vmft.picture.PictureData.Check;

/**
 * The guest bank behind a published port, with one client. Its journal is a chain, so it has every
 * confirmed transfer if it has the last one. It answers a repeated request from that journal.
 */
final class Bank implements Books {
  static final String PUBLISH = "7001:7001/udp";

  private static final int PORT = 7001;
  private static final long CLIENT = 1;
  private static final int TRANSFERS_PER_SECOND = 50;
  private static final int RETRY_MILLIS = 200;

  private ClientThreads client = new ClientThreads();
  private long sequence;
  private long confirmed;

  /** Null before the first. */
  private volatile Response lastConfirmed;

  @Override
  public void work(String address) throws InterruptedException {
    Response before = lastConfirmed;
    client = new ClientThreads();
    client.start(
        TRANSFERS_PER_SECOND,
        () -> {
          Response response = ask(address, ++sequence, BankClient::encodeTransfer);
          if (response.status() == Status.OK) { // an account may be empty
            confirmed++;
            lastConfirmed = response;
          }
        });
    Await.until(
        () -> !Objects.equals(lastConfirmed, before),
        LabHosts.PATIENCE,
        () -> "the bank made no transfer");
  }

  /** A later transfer after the restart would hide the loss of an earlier one. */
  @Override
  public void onPowerCut() throws InterruptedException {
    client.stop(Duration.ZERO);
  }

  @Override
  public void awaitAnswer(String address) throws IOException, InterruptedException {
    var unused = ask(address, 0, BankClient::encodeRest);
  }

  /** {@code STALE} means that it has a later request, too. */
  @Override
  public List<Check> audit(String address) throws IOException, InterruptedException {
    Response again = ask(address, lastConfirmed.sequence(), BankClient::encodeTransfer);
    boolean kept =
        again.equals(lastConfirmed)
            || (again.status() == Status.STALE && sequence > lastConfirmed.sequence());
    return List.of(
        new Check(
            kept,
            "no confirmed transfer was lost",
            "%d confirmed; the last one, number %d, is %s"
                .formatted(confirmed, lastConfirmed.transfer(), kept ? "there" : "gone")));
  }

  /** Repeats a request until the bank has dealt with it. */
  private static Response ask(String address, long number, BiFunction<Long, Long, byte[]> encoder)
      throws IOException, InterruptedException {
    byte[] request = encoder.apply(CLIENT, number);
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(RETRY_MILLIS);
      for (long end = System.nanoTime() + LabHosts.PATIENCE.toNanos(); System.nanoTime() < end; ) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        socket.send(
            new DatagramPacket(request, request.length, new InetSocketAddress(address, PORT)));
        Optional<Response> response =
            receive(socket).filter(it -> it.sequence() == number && it.status() != Status.BUSY);
        if (response.isPresent()) {
          return response.get();
        }
      }
    }
    throw new IOException("the bank does not answer through " + address);
  }

  private static Optional<Response> receive(DatagramSocket socket) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[128], 128);
    try {
      socket.receive(packet);
      return BankClient.decode(Arrays.copyOf(packet.getData(), packet.getLength()));
    } catch (SocketTimeoutException e) {
      return Optional.empty();
    }
  }
}
