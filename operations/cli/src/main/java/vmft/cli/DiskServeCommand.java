package vmft.cli;

import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.host.DiskService;
import vmft.host.ExportArgument;

/** Serves disks until the process ends. */
@Command(
    name = "serve",
    description = {
      "Serve image files as disks over NBD.",
      "",
      "A machine uses such a disk with --disk nbd://HOST:PORT/NAME. The disk then belongs to that"
          + " machine: after a takeover, late writes from the old primary are rejected. Other NBD"
          + " clients (nbdinfo, nbdcopy, qemu-img) can read it. The owner is stored in FILE.fence."
    },
    footer = {
      "",
      "Example:",
      "  truncate -s 1G disk.img",
      "  vmft disk serve --export disk=disk.img",
      "  vmft disk info nbd://127.0.0.1:10809/disk"
    })
final class DiskServeCommand extends Subcommand {
  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      defaultValue = "127.0.0.1:10809",
      description = "Address for clients; port 0 selects a free port (default ${DEFAULT-VALUE}).")
  private HostAndPort listen;

  @Option(
      names = "--export",
      required = true,
      paramLabel = "NAME=FILE[,ro]",
      description =
          "Serve an image file under a name, read-only with ,ro. Can be repeated. To add fencing to"
              + " a disk of another server, use NAME=nbd://HOST:PORT/NAME,fence=FILE; FILE stores"
              + " the owner.")
  private List<ExportArgument> exports;

  @Mixin private TlsOptions tls;
  @Mixin private EventOptions events;

  @Override
  public Integer call() throws InterruptedException {
    EventSink sink = events.sink();
    events.watchStdin();
    try (DiskService server = DiskService.start(exports, listen, tls.settings(), sink)) {
      Thread.currentThread().join();
      return ExitStatus.OK.code();
    } catch (IOException | IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }
}
