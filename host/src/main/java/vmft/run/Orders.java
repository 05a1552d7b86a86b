package vmft.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import vmft.channel.HostAndPort;
import vmft.channel.netty.Inquiry;
import vmft.control.ControlSocket.Request;
import vmft.control.ControlSocket.Request.Kind;
import vmft.control.ReplicaReport;
import vmft.core.DurableFile;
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

  /**
   * Saves a running machine in a file on this host, and copies its guest here if that is missing.
   *
   * @throws IOException with one line if that fails; an existing file then stays as it is
   */
  public static void snapshot(
      HostAndPort replica, TlsSettings tls, MachineId machine, Path file, Duration patience)
      throws IOException {
    String guest = OfferedMachine.fetch(replica, tls, CONNECTION, null).files().text();
    String subject =
        subject(machine, Kind.SNAPSHOT)
            + " "
            + Base64.getEncoder().encodeToString(guest.getBytes(UTF_8));
    var unused =
        DurableFile.replace(
            file,
            out -> Inquiry.ask(replica, tls, subject, CONNECTION, patience, Long.MAX_VALUE, out),
            DurableFile.PRIVATE);
  }

  /** Where the other host has the guest, if the subject orders a snapshot of this machine. */
  static Optional<String> guestOfSnapshot(String subject, MachineId machine) {
    int blank = subject.lastIndexOf(' ');
    return matches(subject.substring(0, blank), machine, Kind.SNAPSHOT)
        ? Optional.of(new String(Base64.getDecoder().decode(subject.substring(blank + 1)), UTF_8))
        : Optional.empty();
  }

  private static boolean matches(String subject, MachineId machine, Kind kind) {
    return machine.hasKey()
        && MessageDigest.isEqual(subject(machine, kind).getBytes(UTF_8), subject.getBytes(UTF_8));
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
    for (Kind kind : ALLOWED) {
      if (matches(subject, machine, kind)) {
        return new Request(kind, null);
      }
    }
    throw new IOException("it takes no such order, or runs another machine");
  }
}
