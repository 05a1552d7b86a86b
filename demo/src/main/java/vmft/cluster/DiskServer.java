package vmft.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import vmft.channel.HostAndPort;
import vmft.core.DurableFile;

/** A server with one disk image, which can be killed and restarted. Confined to one thread. */
public final class DiskServer {
  private final Cluster cluster;
  private final String name;
  private final Path image;
  private final HostAndPort address = Cluster.freePort();
  private VmftProcess process;

  DiskServer(Cluster cluster, String name, Path image) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.name = name;
    this.image = image;
    start();
  }

  /** Creates a blank image. */
  public static Path createImage(Path file, int mib) throws IOException {
    DurableFile.resize(file, (long) mib << 20);
    return file;
  }

  private void start() throws IOException, InterruptedException {
    String export = "--export=" + name + "=" + image.toAbsolutePath();
    process =
        cluster.start(
            name, List.of("-Xmx256m"), List.of("disk", "serve", "--listen=" + address, export));
    process.awaitReady(Cluster.START_TIMEOUT);
  }

  /** Kills the server if it runs, and starts it again. */
  public void restart() throws IOException, InterruptedException {
    process.close();
    start();
  }

  /** The disk as {@code --disk} takes it. */
  public String uri() {
    return uriVia(address);
  }

  /** The disk as seen through a relay. */
  public String uriVia(HostAndPort relay) {
    return "nbd://" + relay + "/" + name;
  }

  public HostAndPort address() {
    return address;
  }

  public Path image() {
    return image;
  }

  /** The current process; {@link #restart} replaces it. */
  public VmftProcess process() {
    return process;
  }
}
