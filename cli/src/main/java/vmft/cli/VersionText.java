package vmft.cli;

import picocli.CommandLine.IVersionProvider;
import vmft.core.Version;

/** Prints the version and the JVM, for bug reports. */
final class VersionText implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {
      "vmft " + Version.ofTheBuild(),
      "Java %s on %s %s"
          .formatted(
              Runtime.version(), System.getProperty("os.name"), System.getProperty("os.arch"))
    };
  }
}
