package vmft.library;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import vmft.api.MachineException;
import vmft.api.MachineException.Reason;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.engine.EngineUnavailableException;
import vmft.playback.OtherRelease;
import vmft.replay.DivergenceException;

/** Turns internal failures into the one exception of the library, and back. */
public final class Failures {
  private Failures() {}

  /** Work with files or a machine. */
  @FunctionalInterface
  interface Work<T> {
    T run() throws IOException;
  }

  static <T> T translating(Work<T> work) {
    try {
      return work.run();
    } catch (IOException | UncheckedIOException e) {
      requireNoInterrupt(); // an interrupt closes files
      throw new MachineException(Reason.BAD_INPUT, e.getMessage(), e);
    } catch (VmftException e) {
      Reason reason = e.failure() == Failure.MISSING ? Reason.UNAVAILABLE : Reason.BAD_INPUT;
      throw new MachineException(reason, e.getMessage(), e);
    } catch (DivergenceException e) {
      throw new MachineException(Reason.DIVERGED, e.getMessage(), e);
    } catch (OtherRelease e) {
      String advice = "; replay it with that release, or with 'vmft replay'";
      throw new MachineException(Reason.UNAVAILABLE, e.getMessage() + advice, e);
    } catch (EngineUnavailableException e) {
      throw new MachineException(Reason.UNAVAILABLE, e.getMessage(), e);
    } catch (ExceptionInInitializerError | NoClassDefFoundError | UnsatisfiedLinkError e) {
      Throwable first = e; // a later try to load a class has the first failure as its cause
      while (first.getCause() != null) {
        first = first.getCause();
      }
      String needs =
          first instanceof ClassNotFoundException
              ? "all jars, on the module path with --add-modules ALL-MODULE-PATH"
              : "Linux, and a java.io.tmpdir that has room and allows native code";
      throw new MachineException(
          Reason.UNAVAILABLE,
          "cannot run machines here; the library needs %s: %s".formatted(needs, first),
          e);
    }
  }

  /**
   * Converts the library's exception to the failure that a command would report without the
   * library.
   */
  public static RuntimeException forCommands(MachineException e) {
    if (e.getCause() instanceof EngineUnavailableException unavailable) {
      return unavailable;
    }
    Failure failure =
        switch (e.reason()) {
          case BAD_INPUT -> Failure.BAD_INPUT;
          case UNAVAILABLE -> Failure.MISSING;
          case DIVERGED -> Failure.DIVERGED;
          case NOT_REACHED, DEVICE_FAILED, INTERRUPTED -> Failure.FAILED;
        };
    return new VmftException(failure, e.getMessage(), e);
  }

  static MachineException badInput(String message, Object... values) {
    return new MachineException(Reason.BAD_INPUT, message.formatted(values), null);
  }

  /** Snapshots and traces are locked, synced, and named in other files. */
  static void requireOnDisk(Path file) {
    if (!file.getFileSystem().equals(FileSystems.getDefault())) {
      throw badInput("%s: expected a path of the default file system; copy the file", file.toUri());
    }
  }

  static void requireNoInterrupt() {
    if (Thread.currentThread().isInterrupted()) {
      throw new MachineException(Reason.INTERRUPTED, "the machine's thread was interrupted", null);
    }
  }

  /** Closes files that were only read, except those that are null. */
  static void closeAll(AutoCloseable... files) {
    for (AutoCloseable file : files) {
      try (file) {
        // only closes
      } catch (Exception e) {
        // Nothing is lost, and the other files must still be closed.
      }
    }
  }
}
