package vmft.run;

import vmft.channel.HostAndPort;
import vmft.console.ConsoleHistory;
import vmft.console.GuestConsole;
import vmft.replica.runtime.RunningReplica;

/** The console of a replica on this host. */
public interface ReplicaConsole extends GuestConsole, AutoCloseable {
  /** Starts to forward what people type. */
  void readInto(RunningReplica replica);

  ConsoleHistory history();

  /** Where remote consoles attach; null if they cannot. */
  HostAndPort address();

  /** Whether the reader of the output keeps up with the guest. */
  boolean keepsUp();

  /**
   * Waits until all output has been read, however long that takes: the reader may be a pager.
   *
   * @return false if output was lost
   */
  boolean finish();

  @Override
  void close();
}
