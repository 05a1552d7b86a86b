package vmft.host.records;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.net.Publication;

/**
 * How far a host has followed {@link Fleet#published}. A command waits for that, so that a client
 * which comes right after it is not refused.
 *
 * @param digest of the ports that it has tried to open; empty if it publishes none or does not say
 * @param failed some of those that it could not add to a running machine
 */
public record OpenPorts(String digest, List<Integer> failed) {
  public static final OpenPorts UNKNOWN = new OpenPorts("", List.of());

  /** Keeps a host's record short. */
  private static final int MAX_FAILED = 8;

  public static OpenPorts of(Map<String, List<Publication>> published, Stream<Publication> failed) {
    return new OpenPorts(
        digestOf(published),
        failed.map(Publication::port).distinct().sorted().limit(MAX_FAILED).toList());
  }

  private static String digestOf(Map<String, List<Publication>> published) {
    return Integer.toHexString(published.toString().hashCode());
  }

  /** Whether the host has yet to follow a change of the ports. */
  public boolean isBehind(Fleet fleet) {
    return !digest.isEmpty() && !digest.equals(digestOf(fleet.published()));
  }

  void addTo(Fields fields) {
    fields
        .put("ports", digest)
        .put("closed", failed.stream().map(Object::toString).collect(Collectors.joining(",")));
  }

  static OpenPorts parse(Fields fields) {
    return new OpenPorts(
        fields.get("ports"),
        Stream.of(fields.get("closed").split(","))
            .filter(it -> it.matches("\\d{1,5}"))
            .map(Integer::valueOf)
            .toList());
  }
}
