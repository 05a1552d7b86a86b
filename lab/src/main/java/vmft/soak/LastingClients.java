package vmft.soak;

import java.io.IOException;
import java.util.List;
import vmft.channel.HostAndPort;
import vmft.demo.scenario.ClientThreads;

/** Clients of a machine that loses its power again and again, and continues from its disk. */
public interface LastingClients extends AutoCloseable {
  /**
   * Waits until the machine answers, and checks that it has kept everything that clients were told.
   *
   * @param network to which the machine is connected
   * @return what is wrong, a line each
   */
  List<String> connect(HostAndPort network) throws IOException, InterruptedException;

  /** What the last check has found, in a few words. */
  String summary();

  /** Starts the clients. */
  void work(long seed) throws IOException;

  /** The clients that work now. */
  ClientThreads threads();

  /** The power has failed: what clients were not told may or may not have happened. */
  void abort() throws IOException, InterruptedException;

  @Override
  void close();
}
