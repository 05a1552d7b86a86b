package vmft.host.loops;

import java.io.IOException;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaRequest.Kind;
import vmft.host.records.Fleet;
import vmft.mail.ServicesReport;
import vmft.replica.Durability;
import vmft.replica.ReplicaStatus;

/** The replica that runs in this process, as its controllers see it. */
public interface LocalReplica {
  ReplicaStatus status();

  HostAndPort address();

  /** Whether the machine could boot from this replica's copy of the disk. */
  boolean hasCurrentDisk();

  /**
   * Notes in the volume's {@link vmft.host.records.Progress} that it is current in a term. Blocks.
   */
  void markDisk(long term) throws IOException;

  /** What the guest has said lately about its release. */
  Optional<ServicesReport.Version> release();

  /** Connects the network card to the gateways of these hosts. Blocks. */
  void useGateways(Fleet fleet);

  /** Deletes the files of guests that the machine does not use. Blocks. */
  void pruneGuests() throws IOException;

  /** Changes the pair. The result says why that is impossible, and may never come. */
  Promise<Optional<String>> change(Kind kind);

  /**
   * Saves the machine, and ends the replica.
   *
   * @param inStore whether a last checkpoint takes the place of a file
   * @return whether the replica has ended, for whatever reason
   */
  Promise<Boolean> save(boolean inStore);

  /** Whether {@link #save} has written the machine's memory. */
  boolean isSaved();

  /** Lets a backup take the machine from the primary of this term, if it is fit to. */
  void depose(long term, String why);

  /** Ends the replica as if its host had failed. */
  void end();

  /** Returns the state of the store. The machine must be durable. */
  Durability.Report storeReport();

  /** Lets outputs leave without the failed store. Completes once the replica has given it up. */
  Promise<Void> onStoreLapsed();
}
