package vmft.channel;

/**
 * How a replica introduces itself to another one.
 *
 * @param host its name in the list of hosts; empty without one
 */
public record Peer(ReplicaId id, String host) {
  public static final Peer UNNAMED = new Peer(ReplicaId.NONE, "");
}
