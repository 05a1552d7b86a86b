package vmft.store.linux;

import com.sun.jna.Native;
import com.sun.jna.Platform;
import java.util.concurrent.ThreadFactory;
import vmft.core.Daemon;

/** Threads that leave the processors to those for which clients wait. */
public final class Background {
  private static final int OF_THREAD = 0;
  private static final int CALLER = 0;
  private static final boolean AVAILABLE = register();

  private Background() {}

  private static boolean register() {
    try {
      Native.register(Background.class, "c");
      return Platform.isLinux(); // elsewhere the whole process would step back
    } catch (LinkageError e) { // the engine "interpreter" needs no native code
      return false;
    }
  }

  private static native int getpriority(int which, int who);

  private static native int setpriority(int which, int who, int nice);

  /**
   * Makes the daemon threads of an executor. Java's own priorities have no effect on Linux.
   *
   * @param nicer as for nice(1): at 5, a thread gets a third of another one's time, and at 10 a
   *     ninth
   */
  public static ThreadFactory threads(String name, int nicer) {
    return task ->
        Daemon.threads(name)
            .newThread(() -> {
              if (AVAILABLE) {
                var unused = setpriority(OF_THREAD, CALLER, getpriority(OF_THREAD, CALLER) + nicer);
              }
              task.run();
            });
  }
}
