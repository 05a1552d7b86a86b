package vmft.tas;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/** Counts votes. Only members vote, and more than half of them must be up. */
public record Majority(Set<String> members, Set<String> up) {
  public static Majority of(Collection<String> members, Collection<String> up) {
    return new Majority(Set.copyOf(members), Set.copyOf(up));
  }

  public boolean exists() {
    return up.stream().filter(members::contains).count() > members.size() / 2;
  }

  /** The votes after a host has died. */
  public Majority losing(String host) {
    return new Majority(members, without(up, host));
  }

  /** The votes after a host has left the members. */
  public Majority removing(String host) {
    return new Majority(without(members, host), up);
  }

  private static Set<String> without(Set<String> all, String host) {
    Set<String> others = new HashSet<>(all);
    others.remove(host);
    return others;
  }
}
