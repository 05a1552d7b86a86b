package vmft.playback;

import java.nio.file.Path;
import java.util.Map;
import vmft.core.Failure;
import vmft.core.Version;
import vmft.core.VmftException;
import vmft.machine.MachineConfig;
import vmft.trace.TraceHeader;

/**
 * Says that a trace needs the release of vmft that recorded it, because guests may get other
 * results on this one.
 */
public final class OtherRelease extends RuntimeException {
  /** The releases whose traces do not name them, by the version of the machine. */
  private static final Map<String, String> UNNAMED =
      Map.of(
          "riscv-virt-2", "342b03ca3753be2b0c5d384ebea32a8f2cf22795",
          "riscv-virt-5", "a8f80d76d105b8fcfe0f7a4adaa80061c9bce5b9");

  private final transient Path trace;
  private final transient TraceHeader header;

  public OtherRelease(Path trace, TraceHeader header) {
    super(trace + " was recorded by another release");
    this.trace = trace;
    this.header = header;
  }

  public Path trace() {
    return trace;
  }

  /**
   * The commit that recorded the trace, after its version if the trace names one.
   *
   * @throws VmftException if that was no release
   */
  public String release() {
    String commit = Version.commitOf(header.vmftVersion());
    if (commit.isEmpty()) {
      String board = MachineConfig.boardOf(header.identity().configuration());
      String release = UNNAMED.get(board);
      if (release == null) {
        throw missing(
            "recorded by a build of vmft that is no release (%s, %s); replay it with that build",
            board, header.identity().engine());
      }
      return release;
    }
    String self = Version.ofTheBuild();
    boolean modified = Version.isModified(header.vmftVersion()) || !Version.isModified(self);
    if (modified && commit.equals(Version.commitOf(self))) {
      throw missing(
          "recorded by a modified build of vmft %s; replay it with that build", shortened(commit));
    }
    return header.vmftVersion().replaceFirst("\\.modified$", "");
  }

  /** Shortens a release's commit to seven digits, as git prints it. */
  public static String shortened(String release) {
    return release.substring(0, release.length() - 33);
  }

  /** Says why the trace cannot be replayed here. */
  public VmftException missing(String message, Object... values) {
    return new VmftException(Failure.MISSING, trace + ": " + message.formatted(values), this);
  }
}
