package vmft.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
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
import vmft.mail.Mailbox;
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

  /** Errands are repeated, at another replica after a takeover. */
  private static final Duration ERRAND_CONNECTION = Duration.ofSeconds(1);

  private static final int MAX_ANSWER_BYTES = 64 << 10;

  /** Orders that have an argument, and whose answer is no report. */
  public enum Errand {
    /** Save the machine. The argument says where the asking host has the guest. */
    SNAPSHOT,
    /** Pass a request on to the guest. */
    MAIL,
    /** Fetch a file of the machine's next guest. */
    STOCK,
    /** For {@code vmft host}: list or read the files of a machine that does not run. */
    FILES
  }

  private Orders() {}

  /**
   * Sends a replica on an errand, and returns its short answer.
   *
   * @throws IOException with one line if the replica refuses or does not answer
   */
  public static byte[] send(
      HostAndPort replica, TlsSettings tls, MachineId machine, Errand errand, byte[] argument)
      throws IOException {
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    Inquiry.ask(
        replica,
        tls,
        subject(machine, errand, argument),
        ERRAND_CONNECTION,
        Mailbox.PATIENCE.plus(ERRAND_CONNECTION),
        MAX_ANSWER_BYTES,
        answer);
    return answer.toByteArray();
  }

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
    String subject = subject(machine, Errand.SNAPSHOT, guest.getBytes(UTF_8));
    var unused =
        DurableFile.replace(
            file,
            out -> Inquiry.ask(replica, tls, subject, CONNECTION, patience, Long.MAX_VALUE, out),
            DurableFile.PRIVATE);
  }

  /** Empty unless the subject is this errand for this machine. */
  public static Optional<byte[]> argumentOf(String subject, MachineId machine, Errand errand) {
    int blank = subject.lastIndexOf(' ');
    return blank > 0 && matches(subject.substring(0, blank), machine, errand)
        ? Optional.of(Base64.getDecoder().decode(subject.substring(blank + 1)))
        : Optional.empty();
  }

  public static String subject(MachineId machine, Errand errand, byte[] argument) {
    return subject(machine, errand) + " " + Base64.getEncoder().encodeToString(argument);
  }

  private static boolean matches(String subject, MachineId machine, Enum<?> kind) {
    return machine.hasKey()
        && MessageDigest.isEqual(subject(machine, kind).getBytes(UTF_8), subject.getBytes(UTF_8));
  }

  private static String subject(MachineId machine, Enum<?> kind) {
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
