package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;

/** A process on a host. It does nothing while it is frozen, and nothing more once it has ended. */
class Task {
  final World world;
  final Node node;
  boolean alive = true;
  long frozenUntil;

  Task(World world, Node node) {
    this.world = world;
    this.node = node;
    node.tasks.add(this);
  }

  final void after(long delay, Runnable action) {
    world.queue.after(
        delay,
        () -> {
          if (runs()) {
            action.run();
          } else if (alive) {
            after(Math.max(frozenUntil, node.frozenUntil) - world.now(), action);
          }
        });
  }

  final void afterMillis(int least, int most, Runnable action) {
    after(world.random.between(least, most) * MILLISECOND, action);
  }

  final boolean runs() {
    return alive && world.now() >= frozenUntil && world.now() >= node.frozenUntil;
  }

  final void exit() {
    alive = false;
    node.tasks.remove(this);
  }

  /** SIGKILL, or a power cut. */
  void kill() {
    exit();
  }

  /** SIGTERM. */
  void terminate() {
    exit();
  }
}
