package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import vmft.host.records.Blueprint;
import vmft.host.records.VolumeSetting;
import vmft.run.MachineOffer.Services;
import vmft.setup.TestGuests;

class UpOptionsTest {
  @TempDir private Path guest;

  @CommandLine.Command
  private static final class Options {
    @Mixin private MachineOptions machine;
    @Mixin private UpOptions upOptions;
  }

  @Test
  void diskThatAGuestBootsFromBecomesItsVolumeAndNeedsNoServer() throws IOException {
    Files.copy(TestGuests.path("hello"), guest.resolve("kernel"));
    Path disk = Files.write(guest.resolve("disk.img"), new byte[8 << 20]);
    Files.writeString(guest.resolve("guest.properties"), "kernel=kernel\ndisk=disk.img\n");
    Options options = new Options();
    Main.configured(new CommandLine(options)).parseArgs(guest.toString());

    UpOptions.Order order =
        options.upOptions.order(
            options.machine, Services.NONE, UpOptions.Known.NOTHING, false, given -> false);

    Blueprint machine = order.request().guest().orElseThrow();
    assertThat(machine.volume()).contains(VolumeSetting.parse("/:8M"));
    assertThat(machine.storage()).isEqualTo(Blueprint.Storage.COPIES);
    assertThat(order.sources().volumeContent()).isEqualTo(disk);
  }
}
