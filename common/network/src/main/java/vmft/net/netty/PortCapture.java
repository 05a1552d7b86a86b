package vmft.net.netty;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.DurableFile;
import vmft.packet.MacAddress;
import vmft.packet.PcapFile;
import vmft.tls.Sockets;

/**
 * The capture files of one port: {@code port-N.pcap} holds both directions, {@code
 * port-N-sent.pcap} what the attached host sent, {@code port-N-fenced.pcap} what it sent after it
 * had been replaced. Both replicas use one MAC address and pcap records no direction, so only the
 * second file proves that a backup was silent.
 *
 * <p>If the disk fails, the capture ends and the switch keeps forwarding.
 */
final class PortCapture implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger("vmft.switch");
  private static final String NAMES = "ports.txt";

  private final Path directory;
  private final PcapFile both;
  private final PcapFile sent;
  private final PcapFile fenced;
  private final List<FileChannel> opened = new ArrayList<>();
  private boolean stopped;

  /**
   * Creates the directory and an empty list of ports.
   *
   * @throws IOException if that fails; one line for the user
   */
  static void prepare(Path directory) throws IOException {
    try {
      DurableFile.createFolders(directory);
      DurableFile.overwrite(directory.resolve(NAMES)).close();
    } catch (IOException e) {
      throw new IOException(
          "cannot write captures to " + directory + ": " + Sockets.describe(e), e);
    }
  }

  /** Creates or overwrites the files of a port. */
  PortCapture(Path directory, int port) throws IOException {
    this.directory = directory;
    try {
      both = create("port-" + port);
      sent = create("port-" + port + "-sent");
      fenced = create("port-" + port + "-fenced");
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private PcapFile create(String name) throws IOException {
    FileChannel channel = DurableFile.overwrite(directory.resolve(name + ".pcap"));
    opened.add(channel);
    return new PcapFile(channel);
  }

  /** Adds a line to {@code ports.txt} that says which host uses the port. */
  void name(int port, String remote, MacAddress address) {
    String line = "port %d  %s  %s%n".formatted(port, address, remote);
    try {
      Files.writeString(directory.resolve(NAMES), line, StandardOpenOption.APPEND);
    } catch (IOException e) {
      stop(e);
    }
  }

  void sent(byte[] frame) {
    write(frame, both, sent);
  }

  void fenced(byte[] frame) {
    write(frame, fenced);
  }

  void received(byte[] frame) {
    write(frame, both);
  }

  private void write(byte[] frame, PcapFile... files) {
    if (stopped) {
      return;
    }
    Instant now = Instant.now();
    long epochNanos = now.getEpochSecond() * 1_000_000_000L + now.getNano();
    try {
      for (PcapFile file : files) {
        file.write(epochNanos, frame);
      }
    } catch (IOException e) {
      stop(e);
    }
  }

  private void stop(IOException cause) {
    stopped = true;
    LOG.warn("Capture stopped: {}. The switch keeps forwarding.", Sockets.describe(cause));
  }

  @Override
  public void close() {
    stopped = true;
    for (FileChannel file : opened) {
      try {
        file.close();
      } catch (IOException e) {
        LOG.warn("Capture may be incomplete: {}", Sockets.describe(e));
      }
    }
  }
}
