package vmft.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import vmft.core.MachineId;
import vmft.json.Json;

/**
 * What a command or a host wants from a replica. On the same host it travels as a line of JSON.
 * Between hosts it travels as an order: a question, which everyone with a certificate may ask, and
 * which therefore contains the key of the machine.
 *
 * <p>In an order, KEY is that key in hexadecimal, and the argument is in Base64:
 *
 * <ul>
 *   <li>{@code order KIND KEY}, with FAILOVER, UNPROTECT, REPROTECT, RESET, POWER_OFF,
 *       POWER_BUTTON, DROP_BACKUP or LOOK, and {@code order DISMISS KEY ID}: the replica carries
 *       the order out, and answers with its report.
 *   <li>{@code order SNAPSHOT KEY GUEST}: the answer is a snapshot file.
 *   <li>{@code order MAIL KEY REQUEST}: a live replica returns the guest's answer.
 *   <li>{@code order STOCK KEY FILE}: {@code busy}, or {@code done} once the host has the file.
 *       FILE is JSON with {@code sha256}, {@code bytes} and {@code from}, where to ask for it.
 *   <li>{@code NAME order FILES KEY REQUEST}, to {@code vmft host} at the port {@code files} of its
 *       record: a list of the machine's files, or one of them. {@code CopyServer} defines the
 *       request, which is JSON.
 *   <li>{@code NAME order LOGS KEY PAGE}, to the same port: see {@code ConsoleRooms#answer}.
 *   <li>{@code NAME order ARCHIVE KEY -}, to the same port: the host's {@code ArchiveSettings}.
 *   <li>{@code order VOLUME KEY QUESTION}, to a replica with a volume, or after NAME to {@code vmft
 *       host}: checksums, the blocks that differ, raw blocks for a repair, or a step of a scrub.
 *       {@code CopySource} defines the answers.
 * </ul>
 *
 * <p>On its own host, a replica listens on a Unix socket in {@code /tmp/vmft-USER}. A command sends
 * one line, and gets one. REQUEST and ANSWER are in Base64:
 *
 * <pre>
 *   {"kind":KIND}                    the report; its "obstacle" says why the request has failed
 *   {"kind":"SNAPSHOT","file":PATH}  the report, once the file is written; also with SUSPEND
 *   {"mail":REQUEST}                 {"mail":ANSWER}, or {"obstacle":TEXT}
 * </pre>
 *
 * @param argument see {@link Kind}; null if the kind has none
 */
public record ReplicaRequest(Kind kind, String argument) {
  public static final ReplicaRequest STATUS = new ReplicaRequest(Kind.STATUS, null);
  public static final String ORDER_PREFIX = "order ";

  /** What to do. */
  public enum Kind {
    STATUS,
    /** Let the backup continue the machine. */
    FAILOVER,
    /** Continue without a backup. */
    UNPROTECT,
    /** Let 'vmft protect' start a new backup again. */
    REPROTECT,
    /** Press the reset button: the guest boots again, and both replicas stay. */
    RESET,
    /** Switch the machine off without asking its guest. */
    POWER_OFF,
    /** Ask a guest that is a disk to shut down. */
    POWER_BUTTON,
    /** Save the machine in the file that the argument names, while it runs on. */
    SNAPSHOT,
    /** Save the machine there, and end. */
    SUSPEND,
    /** End all backups, and accept a new one. */
    DROP_BACKUP,
    /** End the one of two backups whose id is the argument. */
    DISMISS,
    /** Read the machine's description and the hosts again, because they have changed. */
    LOOK,
    /** Pass a request on to the guest. The argument has it in Base64. */
    MAIL,
    /** Answer with a snapshot. The argument says where the asking host has the guest. */
    SEND_SNAPSHOT,
    /** Fetch the file of the machine's next guest that the argument describes. */
    STOCK,
    /** Asks {@code vmft host} to list or read the files of a machine that does not run. */
    FILES,
    /** Asks {@code vmft host} for the log of the console. The argument names a page. */
    LOGS,

    /** Asks {@code vmft host} for its {@code ArchiveSettings}. The argument is not used. */
    ARCHIVE,

    /** Answer the {@code VolumeQuestion} that the argument has in JSON. */
    VOLUME
  }

  /** Other hosts may send only these and the next ones. No order names a file to write. */
  private static final Set<Kind> PLAIN_ORDERS =
      EnumSet.of(
          Kind.FAILOVER,
          Kind.UNPROTECT,
          Kind.REPROTECT,
          Kind.RESET,
          Kind.POWER_OFF,
          Kind.POWER_BUTTON,
          Kind.DROP_BACKUP,
          Kind.LOOK);

  private static final Set<Kind> ORDERS_WITH_ARGUMENT =
      EnumSet.of(
          Kind.MAIL,
          Kind.SEND_SNAPSHOT,
          Kind.STOCK,
          Kind.FILES,
          Kind.LOGS,
          Kind.ARCHIVE,
          Kind.VOLUME,
          Kind.DISMISS);

  /** Has either a kind or mail. */
  private record Line(Kind kind, String file, String mail) {}

  public static ReplicaRequest ofMail(byte[] request) {
    return new ReplicaRequest(Kind.MAIL, Base64.getEncoder().encodeToString(request));
  }

  public byte[] mail() {
    return Base64.getDecoder().decode(argument);
  }

  String toLine() {
    return Json.line(
        kind == Kind.MAIL ? new Line(null, null, argument) : new Line(kind, argument, null));
  }

  static Optional<ReplicaRequest> fromLine(String text) {
    Optional<Line> line =
        Json.read(text, Line.class).filter(it -> !ORDERS_WITH_ARGUMENT.contains(it.kind));
    return line.map(Line::mail)
        .map(mail -> new ReplicaRequest(Kind.MAIL, mail))
        .or(() -> line.map(it -> new ReplicaRequest(it.kind, it.file)));
  }

  public String toOrder(MachineId machine) {
    if (argument == null) {
      return head(kind, machine);
    }
    byte[] bytes = kind == Kind.MAIL ? mail() : argument.getBytes(UTF_8);
    return head(kind, machine) + " " + Base64.getEncoder().encodeToString(bytes);
  }

  /** Parses an order. Returns empty if it is unknown, or for another machine. */
  public static Optional<ReplicaRequest> fromOrder(String order, MachineId machine) {
    int blank = order.lastIndexOf(' ');
    for (Kind kind : ORDERS_WITH_ARGUMENT) {
      if (blank > 0 && matches(order.substring(0, blank), kind, machine)) {
        byte[] bytes = Base64.getDecoder().decode(order.substring(blank + 1));
        return Optional.of(
            kind == Kind.MAIL ? ofMail(bytes) : new ReplicaRequest(kind, new String(bytes, UTF_8)));
      }
    }
    return PLAIN_ORDERS.stream()
        .filter(kind -> matches(order, kind, machine))
        .findFirst()
        .map(kind -> new ReplicaRequest(kind, null));
  }

  private static boolean matches(String head, Kind kind, MachineId machine) {
    return machine.hasKey()
        && MessageDigest.isEqual(head(kind, machine).getBytes(UTF_8), head.getBytes(UTF_8));
  }

  private static String head(Kind kind, MachineId machine) {
    String name = kind == Kind.SEND_SNAPSHOT ? "SNAPSHOT" : kind.name();
    return ORDER_PREFIX
        + name
        + " "
        + HexFormat.of().formatHex(machine.keyFor(MachineId.Reader.REPLICA));
  }
}
