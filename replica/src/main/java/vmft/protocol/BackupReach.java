package vmft.protocol;

import java.util.concurrent.TimeUnit;
import vmft.channel.Message.Acknowledgement;
import vmft.packet.Contact;

/** What a backup reaches of the clients' network and of the disk, compared with its primary. */
final class BackupReach {
  /**
   * A new pair keeps its roles for this many limits, so that a network that comes and goes does not
   * move the machine each time.
   */
  private static final int NETWORK_STAY = 5;

  /**
   * Network limits for which a backup must have better contact than a primary that still has some.
   * The replicas notice a returning router or a new neighbour one after the other.
   */
  private static final int CONTACT_LIMITS = 3;

  /** Network limits for which a backup may have worse contact before a spare should replace it. */
  private static final int CUT_OFF_LIMITS = 5;

  /**
   * The time for which only the backup must reach the disk. The backup needs less to notice that
   * the disk's server is gone. It must not take the machine over when that returns without power:
   * only the primary can repeat what it has lost.
   */
  private static final long DISK_LIMIT = TimeUnit.SECONDS.toNanos(40);

  private final long networkLimit;
  private final BackupAdvantage network;
  private final BackupAdvantage betterContact;
  private final BackupAdvantage disk;
  private Contact contact = Contact.NONE;

  /** The last time at which the backup's contact was as good as the primary's. */
  private long equalContactAt;

  private boolean isCutOff;

  /**
   * @param networkLimit see {@link ProtocolSettings#networkLimit}; in nanoseconds
   */
  BackupReach(long networkLimit, long now) {
    this.networkLimit = networkLimit;
    long staysUntil = now + NETWORK_STAY * networkLimit;
    network = new BackupAdvantage(networkLimit, staysUntil, now);
    betterContact = new BackupAdvantage(CONTACT_LIMITS * networkLimit, staysUntil, now);
    disk = new BackupAdvantage(DISK_LIMIT, now, now);
    equalContactAt = now;
  }

  void onReport(Acknowledgement report, boolean reachesDisk) {
    contact = report.contact();
    network.onBackup(report.networkConnected());
    betterContact.onBackup(report.networkConnected());
    disk.onBackup(reachesDisk);
  }

  /** How well the backup reaches the clients' network. */
  Contact contact() {
    return contact;
  }

  boolean reachesDisk() {
    return disk.backupReaches();
  }

  /** Whether the backup's contact has long been worse than the primary's. */
  boolean isCutOff() {
    return isCutOff;
  }

  /** See {@link BackupAdvantage#exists}. Also updates {@link #isCutOff}. */
  boolean reachesMoreClients(Contact ofPrimary, long now) {
    equalContactAt = contact.isWorseThan(ofPrimary) ? equalContactAt : now;
    isCutOff = now - equalContactAt >= CUT_OFF_LIMITS * networkLimit;
    boolean alone = network.exists(ofPrimary != Contact.NONE, now);
    boolean better = betterContact.exists(!ofPrimary.isWorseThan(contact), now);
    return alone || better;
  }

  /** See {@link BackupAdvantage#exists}. */
  boolean aloneReachesDisk(boolean primaryReaches, long now) {
    return disk.exists(primaryReaches, now);
  }
}
