package vmft.run;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import vmft.channel.HostAndPort;
import vmft.channel.netty.Inquiry;
import vmft.channel.netty.RepeatedInquiry;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.control.ReplicaRequest.Kind;
import vmft.core.DurableFile;
import vmft.core.MachineId;
import vmft.core.TimeLimit;
import vmft.host.volume.VolumeQuestion;
import vmft.mail.Mailbox;
import vmft.tls.TlsSettings;

/** Sends a {@link ReplicaRequest} to a replica on another host. */
public final class Orders {
  /** The replica runs already, so it accepts a connection at once or never. */
  private static final Duration CONNECTION = TimeLimit.ofSeconds(3);

  /** Mail and requests for files are repeated, at another replica after a takeover. */
  private static final Duration SHORT_CONNECTION = TimeLimit.ofSeconds(1);

  private static final int MAX_ANSWER_BYTES = 64 << 10;

  private Orders() {}

  /**
   * Sends a request whose answer is short, and is not a report. It may arrive twice.
   *
   * @throws IOException with one line if the replica refuses or does not answer
   */
  public static byte[] send(
      HostAndPort replica, TlsSettings tls, MachineId machine, ReplicaRequest request)
      throws IOException {
    return RepeatedInquiry.askBytes(
        replica,
        tls,
        request.toOrder(machine),
        SHORT_CONNECTION,
        Mailbox.PATIENCE.plus(SHORT_CONNECTION),
        MAX_ANSWER_BYTES,
        OfferedMachine.STATUS);
  }

  /**
   * Asks a replica about its volume.
   *
   * @param patience for each answer
   */
  public static VolumeQuestion.Asker aboutVolume(
      HostAndPort replica, TlsSettings tls, MachineId machine, Duration patience) {
    return question ->
        RepeatedInquiry.askBytes(
            replica,
            tls,
            question.toRequest().toOrder(machine),
            CONNECTION,
            patience,
            VolumeQuestion.MAX_ANSWER_BYTES);
  }

  /**
   * Gives a replica an order, and waits for the outcome.
   *
   * @param machine with its key
   * @throws IOException with one line if the replica refuses or does not answer
   */
  public static ReplicaReport give(
      HostAndPort replica,
      TlsSettings tls,
      MachineId machine,
      ReplicaRequest request,
      Duration patience)
      throws IOException {
    String order = request.toOrder(machine);
    return OfferedMachine.report(replica, Inquiry.ask(replica, tls, order, CONNECTION, patience));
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
    String subject = new ReplicaRequest(Kind.SEND_SNAPSHOT, guest).toOrder(machine);
    var _ =
        DurableFile.replace(
            file,
            out -> Inquiry.ask(replica, tls, subject, CONNECTION, patience, Long.MAX_VALUE, out),
            DurableFile.PRIVATE);
  }
}
