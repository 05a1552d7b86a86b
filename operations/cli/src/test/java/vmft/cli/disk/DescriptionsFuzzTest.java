package vmft.cli.disk;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import vmft.core.TextFile;
import vmft.device.disk.Drives;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;

/** The descriptions of virtual machines, and what a loader that a disk has taken over may say. */
final class DescriptionsFuzzTest implements FuzzTarget {
  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 2000);
  }

  @Override
  public List<String> aims() {
    return Stream.of("ProxmoxConf", "LibvirtXml", "Ovf", "Xml", "MoveCheck", "GuestDevices")
        .map(it -> "vmft.cli.disk." + it)
        .toList();
  }

  @Override
  public List<byte[]> seeds() {
    return Stream.of("100.conf", "web.xml", "web.ovf")
        .map(it ->
            new Seed()
                .text(TextFile.read(DescriptionFileTest.example(it)))
                .text(MoveCheckTest.SYSTEM.replaceAll("(?m)^", "vmft-loader: "))
                .text(MoveCheckTest.SCSI.text())
                .build())
        .toList();
  }

  @Override
  public void run(Steps steps) {
    String text = steps.text();
    LoaderReport report = LoaderReport.parse("vmft-loader: kernel: k\n" + steps.text());
    VmDescription description;
    Drives drives;
    try {
      description = DescriptionFile.parse(text);
      drives = Drives.parse(steps.text());
    } catch (IllegalArgumentException _) {
      return; // refused
    }
    if (!drives.all().isEmpty()) {
      var _ = new MoveCheck(description, drives, drives.all().getFirst(), report).card();
    }
  }
}
