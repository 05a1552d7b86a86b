package vmft.protocol;

import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;

/**
 * What replicas read in a won claim. Its text is {@code ID;name=value;… ADDRESS}.
 *
 * @param heir the backup of the term before that stays a member; {@link ReplicaId#NONE} for none
 */
public record TermHolder(long term, Peer replica, ReplicaId heir, Optional<HostAndPort> address) {
  private static final String HEIR = ";heir=";

  /** The most bytes that {@link #naming} adds to a claim. */
  public static final int HEIR_BYTES = HEIR.length() + ReplicaId.MAX_LENGTH;

  /** Takes any text, because any host can write it. */
  public static TermHolder parse(long term, String claimant) {
    String[] words = claimant.split(" ", 2);
    ReplicaId id = ReplicaId.parse(words[0].split(";", 2)[0]);
    String host = field(words[0], ";host=");
    return new TermHolder(
        term,
        id.isNamed() && !host.isEmpty() ? new Peer(id, host) : Peer.UNNAMED,
        ReplicaId.parse(field(words[0], HEIR)),
        words.length == 2 ? address(words[1]) : Optional.empty());
  }

  /** Adds an heir to the text with which a replica claims terms. */
  public static String naming(ReplicaId heir, String claimant) {
    return heir.isNamed() ? claimant.replaceFirst("(?= |$)", HEIR + heir) : claimant;
  }

  private static String field(String fields, String prefix) {
    int start = fields.indexOf(prefix);
    return start < 0 ? "" : fields.substring(start + prefix.length()).split(";", 2)[0];
  }

  private static Optional<HostAndPort> address(String text) {
    try {
      return Optional.of(HostAndPort.parse(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
