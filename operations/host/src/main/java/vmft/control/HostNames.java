package vmft.control;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.TimeLimit;
import vmft.host.records.Records;
import vmft.host.records.Records.Write;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.Texts;
import vmft.tls.Hosts.Host;
import vmft.tls.InvitationServer;

/**
 * Reserves the name of a new host at the arbiter, until the list of hosts has it. The key is {@code
 * ~~name/DIGEST}, and its text is the host's address.
 *
 * <p>Without a majority, nothing is reserved. The arbiter then adds the first of two namesakes, and
 * the other one learns that later.
 */
public record HostNames(Registry registry) implements InvitationServer.Reservations {
  /** Timeout of each request. The new host's connection lasts only a little longer than two. */
  private static final Duration TIMEOUT = TimeLimit.ofSeconds(4);

  /** The text of a reservation that has been given up. It is no address. */
  private static final String FREE = "(free)";

  @Override
  public Optional<String> reserve(Host host) {
    try {
      while (true) {
        Optional<Winner> last = read(host.name());
        Optional<String> other = holder(last).filter(it -> !it.equals(host.address()));
        if (other.isPresent() || write(host.name(), last, host.address()) != Verdict.LOST) {
          return other;
        }
      }
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Frees a name at once, if a majority answers, and if it is reserved for such an address. */
  public void release(String name, Predicate<String> address) {
    try {
      Optional<Winner> last = read(name);
      if (holder(last).filter(address).isPresent()) {
        var _ = write(name, last, FREE);
      }
    } catch (IOException e) {
      // The reservation expires.
    }
  }

  /** The address for which a name is reserved now. */
  static Optional<String> holder(Optional<Winner> last) {
    return last.filter(it -> it.silence().compareTo(LEASE) < 0)
        .map(it -> it.claim().claimant())
        .filter(it -> !it.equals(FREE));
  }

  private Optional<Winner> read(String name) throws IOException {
    String key = keyOf(name).name();
    return registry.read(new Records.Range(key, key + "~"), TIMEOUT).stream().findFirst();
  }

  private Verdict write(String name, Optional<Winner> last, String text) {
    long next = last.map(it -> it.claim().term().number()).orElse(0L) + 1;
    return registry.attempt(new Write(new Term(keyOf(name), next), text, List.of()), TIMEOUT);
  }

  private MachineId keyOf(String name) {
    return registry.records().key("~~name/" + Texts.digest(name));
  }
}
