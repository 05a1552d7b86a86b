package vmft.core;

import java.util.concurrent.ThreadFactory;

/** Threads that do not keep the process alive. */
public final class Daemon {
  private Daemon() {}

  /** Makes the threads of an executor. */
  public static ThreadFactory threads(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Runs a task on a thread of its own. */
  public static void start(String name, Runnable task) {
    threads(name).newThread(task).start();
  }
}
