package vmft.cli;

import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Mixin;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.RemoteStore;
import vmft.run.Disks;

/** How commands open disks. */
final class DiskClientOptions {
  @Mixin private TlsOptions tls;
  @Mixin private OldTlsOptions oldTls;

  ClientSettings settings() {
    return ClientSettings.defaults().withTls(oldTls.ofClient().orElseGet(tls::settings));
  }

  /** Opens a disk to read from: an export, frozen if its server supports that, or a file. */
  BlockStore openSource(String disk, List<String> contexts) {
    return Disks.open(
        () ->
            NbdUri.looksLikeOne(disk)
                ? RemoteStore.openFrozen(NbdUri.parse(disk), settings().withContexts(contexts))
                : FileStore.open(Path.of(disk), true));
  }

  /** Opens a disk to write to. */
  BlockStore openTarget(String disk, List<String> contexts) {
    return Disks.open(
        () ->
            NbdUri.looksLikeOne(disk)
                ? RemoteStore.open(
                    NbdUri.parse(disk), false, settings().withContexts(contexts), state -> {})
                : FileStore.open(Path.of(disk), false));
  }
}
