package vmft.core;

import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/** Threads that do not keep the process alive. */
public final class Daemon {
  private Daemon() {}

  /** Makes the threads of an executor. */
  public static ThreadFactory threads(String name) {
    return task -> unstarted(name, task);
  }

  /**
   * An executor that gives each task a thread of its own. The default of {@code CompletableFuture}
   * has one thread on two processors, so a task that blocks there holds up all others.
   */
  public static Executor executor(String name) {
    return task -> start(name, task);
  }

  public static Thread unstarted(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Runs a task on a thread of its own. */
  public static Thread start(String name, Runnable task) {
    Thread thread = unstarted(name, task);
    thread.start();
    return thread;
  }
}
