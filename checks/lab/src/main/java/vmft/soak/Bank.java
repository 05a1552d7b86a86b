package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.HostGroup;
import vmft.demo.bank.BankClient;
import vmft.demo.bank.BankClient.Response;
import vmft.demo.bank.BankClient.Status;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.UdpClient;

/**
 * The guest bank behind a published port, with one client. Its journal is a chain, so it has every
 * confirmed transfer if it has the last one. It answers a repeated request from that journal.
 */
final class Bank implements GuestService.Measured {
  static final int PORT = 7001;
  private static final long CLIENT = 1;
  private static final int TRANSFERS_PER_SECOND = 50;

  private final Supplier<HostAndPort> address;
  private ClientThreads client = new ClientThreads();
  private long sequence;
  private long confirmed;

  /** The last response that the client has received, or null before the first. */
  private volatile Response lastConfirmed;

  /**
   * @param address chooses where each client connects
   */
  Bank(Supplier<HostAndPort> address) {
    this.address = address;
  }

  @Override
  public void work() throws InterruptedException {
    Response before = lastConfirmed;
    HostAndPort port = address.get();
    client = new ClientThreads();
    client.start(
        TRANSFERS_PER_SECOND,
        () -> {
          Response response = ask(port, ++sequence, BankClient::encodeTransfer);
          if (response.status() == Status.OK) { // an account may be empty
            confirmed++;
            lastConfirmed = response;
          }
        });
    Await.until(
        () -> !Objects.equals(lastConfirmed, before),
        HostGroup.PATIENCE,
        () -> "the bank made no transfer");
  }

  @Override
  public AnswerTimes.Delays finishWork() throws InterruptedException {
    client.stop(HostGroup.PATIENCE);
    client.requireUnbroken();
    return client.answers().delays(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /** A later transfer after the restart would hide the loss of an earlier one. */
  @Override
  public void onPowerCut() throws InterruptedException {
    client.stop(Duration.ZERO);
  }

  @Override
  public void awaitAnswer() throws IOException, InterruptedException {
    ask(address.get(), 0, BankClient::encodeRest);
  }

  /** {@code STALE} means that it has a later request, too. */
  @Override
  public void audit(Proof proof) throws IOException, InterruptedException {
    Response again = ask(address.get(), lastConfirmed.sequence(), BankClient::encodeTransfer);
    boolean kept =
        again.equals(lastConfirmed)
            || (again.status() == Status.STALE && sequence > lastConfirmed.sequence());
    proof.check(
        kept,
        "no confirmed transfer was lost",
        "%d confirmed; the last one, number %d, is %s"
            .formatted(confirmed, lastConfirmed.transfer(), kept ? "there" : "gone"));
  }

  /** Repeats a request until the bank has dealt with it. */
  private static Response ask(HostAndPort port, long number, BiFunction<Long, Long, byte[]> encoder)
      throws IOException, InterruptedException {
    return UdpClient.sendTo(
        port,
        UdpClient.PUBLISHED_RETRY_AFTER,
        encoder.apply(CLIENT, number),
        answer ->
            BankClient.decode(answer)
                .filter(it -> it.sequence() == number && it.status() != Status.BUSY));
  }
}
