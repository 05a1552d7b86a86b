package vmft.cli;

import java.util.List;
import picocli.CommandLine.Option;

/** The disks after the first one. Only commands whose machine has no backup take this option. */
public final class FurtherDisksOption {
  static final String NAME = "--add-disk";

  @Option(
      names = NAME,
      paramLabel = SeveralDisks.SYNTAX,
      description =
          "Add a further disk. Repeatable. Such a machine has no backup and no snapshots.")
  List<String> disks; // DeviceOptions reads it from the command line
}
