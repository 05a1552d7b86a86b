package vmft.nbd.server;

/**
 * Something an operator should know.
 *
 * @param detail one line
 * @param ofMachine whether the connection that was opened or closed belongs to a machine
 * @param lateRequests how many requests were refused on the connection that was closed
 */
public record ServerEvent(Kind kind, String detail, boolean ofMachine, long lateRequests) {
  public ServerEvent(Kind kind, String detail) {
    this(kind, detail, false, 0);
  }

  /** What happened. */
  public enum Kind {
    OPENED,
    /** An export has a new owner, which is durable. */
    TAKEN_OVER,
    /** A connection lost its access, because another holder opened the export. */
    SHUT_OUT,
    /** A connection or an opening was refused. */
    REFUSED,
    /** A request was refused on a connection that is shut out. */
    LATE,
    CLOSED,
    /** A client violated the protocol, or the storage failed. */
    FAULT
  }
}
