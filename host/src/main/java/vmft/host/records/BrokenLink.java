package vmft.host.records;

/**
 * Two hosts that run, of which at least one gets no answer from the other. The names are sorted.
 */
public record BrokenLink(String first, String second) {
  public static BrokenLink between(String one, String other) {
    return one.compareTo(other) < 0 ? new BrokenLink(one, other) : new BrokenLink(other, one);
  }

  public boolean endsAt(String host) {
    return first.equals(host) || second.equals(host);
  }

  @Override
  public String toString() {
    return "between " + first + " and " + second;
  }
}
