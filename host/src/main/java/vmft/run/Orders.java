package vmft.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Set;
import vmft.channel.HostAndPort;
import vmft.channel.netty.Inquiry;
import vmft.control.ControlSocket.Request;
import vmft.control.ControlSocket.Request.Kind;
import vmft.control.ReplicaReport;
import vmft.core.MachineId;
import vmft.core.MachineId.Reader;
import vmft.tls.TlsSettings;

/**
 * Requests that change a machine, from other hosts. They travel as questions, which everyone with a
 * certificate may ask, so each contains the key of the machine.
 */
public final class Orders {
  private static final String PREFIX = "order ";
  private static final Set<Kind> ALLOWED =
      EnumSet.of(Kind.FAILOVER, Kind.UNPROTECT, Kind.REPROTECT, Kind.DROP_BACKUP, Kind.LOOK);

  /** The replica runs already, so it accepts a connection at once or never. */
  private static final Duration CONNECTION = Duration.ofSeconds(3);

  private Orders() {}

  /**
   * Gives a replica an order, and waits for the outcome.
   *
   * @param machine with its key
   * @throws IOException with one line if the replica refuses or does not answer
   */
  public static ReplicaReport give(
      HostAndPort replica, TlsSettings tls, MachineId machine, Kind kind, Duration patience)
      throws IOException {
    String answer = Inquiry.ask(replica, tls, subject(machine, kind), CONNECTION, patience);
    return OfferedMachine.report(replica, answer);
  }

  private static String subject(MachineId machine, Kind kind) {
    return PREFIX + kind + " " + HexFormat.of().formatHex(machine.keyFor(Reader.REPLICA));
  }

  static boolean isOne(String subject) {
    return subject.startsWith(PREFIX);
  }

  /**
   * @param machine that this replica runs
   * @throws IOException with one line if the order is unknown, or for another machine
   */
  static Request parse(String subject, MachineId machine) throws IOException {
    for (Kind kind : machine.hasKey() ? ALLOWED : Set.<Kind>of()) {
      if (MessageDigest.isEqual(subject(machine, kind).getBytes(UTF_8), subject.getBytes(UTF_8))) {
        return new Request(kind, null);
      }
    }
    throw new IOException("it takes no such order, or runs another machine");
  }
}
