package vmft.tas.raft;

import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * Keeps a client with one {@link Founding} of its cluster. Each founding counts terms by itself, so
 * a replica of one could win against the live replica of the other with a higher number.
 *
 * <p>The client changes to another Raft group only after its own host has. If the host has set the
 * former group aside for that, the terms from there are void. If an operator has deleted it, they
 * are claimed again. Thread-safe.
 */
final class HomeGroup {
  private final TlsSettings tls;

  /** The group that this client stays with, or null until a leader has answered. */
  private volatile UUID home;

  private volatile boolean keepsTerms = true;
  private volatile boolean termsAreVoid;

  HomeGroup(TlsSettings tls) {
    this.tls = tls;
  }

  /** See {@link RaftTestAndSet#keepTerms}. */
  synchronized void keepTerms(boolean keeps) {
    keepsTerms = keeps;
    termsAreVoid = false;
  }

  boolean termsAreVoid() {
    return termsAreVoid;
  }

  /**
   * Call this before a request goes to a group.
   *
   * @throws IOException if the client must not ask that group now
   */
  void admit(UUID group, Servers client) throws IOException {
    UUID former = home;
    if (former == null || former.equals(group)) {
      return;
    }
    Optional<Member> self =
        tls.hostsFolder().flatMap(Hosts::read).map(Hosts::self).flatMap(client.group()::member);
    if (self.isEmpty()) {
      return;
    }
    Standing own;
    try {
      own = client.standing(self.get(), group);
    } catch (IOException e) {
      throw new Servers.Declined("it belongs to another arbiter than this host");
    }
    if (own.setAside().contains(former)) {
      synchronized (this) {
        termsAreVoid = keepsTerms;
      }
    }
  }

  void onAnswer(UUID group) {
    home = group;
  }
}
