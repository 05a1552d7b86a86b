package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import vmft.channel.HostAndPort;
import vmft.demo.bank.Audit;
import vmft.demo.bank.BankImage;
import vmft.demo.bank.BankWorkload;
import vmft.demo.scenario.ClientThreads;

/** The guest {@code bank}. Its disk is audited while the power is off. */
final class LastingBank implements LastingClients {
  private static final int CLIENTS = 8;

  private final Path image;
  private final Audit audit = new Audit();
  private BankWorkload clients;
  private Audit.Result books = new Audit.Result(List.of(), 0, 0, 0);

  LastingBank(Path image) {
    this.image = image;
  }

  @Override
  public List<String> connect(HostAndPort network) throws IOException, InterruptedException {
    clients = BankWorkload.attach(network.toSocketAddress());
    return books.findings();
  }

  @Override
  public String summary() {
    return "%5d transfers, %5d acknowledged".formatted(books.newTransfers(), books.acknowledged());
  }

  @Override
  public void work(long seed) {
    clients.start(CLIENTS, seed);
  }

  @Override
  public ClientThreads threads() {
    return clients.threads();
  }

  @Override
  public void abort() throws IOException, InterruptedException {
    clients.abort();
    close();
    try {
      books = audit.examine(BankImage.parse(Files.readAllBytes(image)), clients.history());
    } catch (BankImage.NotABankException e) {
      books = new Audit.Result(List.of(image + ": " + e.getMessage()), 0, 0, 0);
    }
  }

  @Override
  public void close() {
    if (clients != null) {
      clients.close();
    }
  }
}
