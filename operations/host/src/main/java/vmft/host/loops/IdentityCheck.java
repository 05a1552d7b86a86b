package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.decisions.Identity;

/** Finds the {@link Identity} of one process. A replica that runs does not need it. */
public final class IdentityCheck {
  /**
   * The pause between checks while the identity is unconfirmed. After a power cut, the first
   * election waits for the answer.
   */
  private static final Duration UNCONFIRMED_PAUSE = Duration.ofMillis(250);

  private static final Duration REFUSED_PAUSE = Duration.ofSeconds(2);

  /** The address may pass to another computer. Each check costs the other hosts a handshake. */
  private static final Duration HOST_PAUSE = Duration.ofSeconds(30);

  /** {@code vmft host} may be starting, or busy. */
  private static final Duration PATIENCE = TimeLimit.ofSeconds(10);

  private final LoopContext context;
  private final Notes notes;
  private Identity known = Identity.UNCONFIRMED;

  public IdentityCheck(LoopContext context) {
    this.context = context;
    this.notes = context.notes();
  }

  /** Whether this process acts as its host, as of the last check of {@link #watch}. */
  public boolean isHost() {
    return known.acts(false);
  }

  /** Checks for as long as {@code vmft host} runs, and reports each change. */
  public void watch(Consumer<Identity> onChange) {
    Identity before = known;
    Runnable again = () -> watch(onChange);
    ask()
        .listen(
            now -> {
              if (now != before) {
                onChange.accept(now);
              }
              if (now == Identity.UNCONFIRMED || now.joinsArbiter()) {
                notes.clear(); // the arbiter says why it waits
              } else {
                notes.onceItLasts("WARNING: " + obstacle() + ".");
              }
              context.loop().after(pause(), again);
            },
            failure -> context.loop().after(REFUSED_PAUSE, again));
  }

  private Duration pause() {
    return isHost()
        ? HOST_PAUSE
        : known == Identity.UNCONFIRMED ? UNCONFIRMED_PAUSE : REFUSED_PAUSE;
  }

  /**
   * Passes the result of a read on once this process may act on it. Fails with a {@link
   * VmftException} on a clone, and with an {@link IOException} while that is unknown.
   *
   * @param typed see {@link Identity#acts}
   */
  <T> Promise<T> guard(Promise<T> read, boolean typed) {
    if (known.acts(typed)) {
      return read;
    }
    Promise<T> result = new Promise<>();
    // The read of a clone is not answered while the real host leads the arbiter.
    ask().map(now -> refuseClone()).listen(now -> {}, result::fail);
    read.then(value -> require(typed).map(now -> value)).listen(result::complete, result::fail);
    return result;
  }

  private Promise<Identity> require(boolean typed) {
    Poll poll = new Poll(context);
    return known.acts(typed)
        ? Promise.of(known)
        : Promise.repeat(() -> ask().then(now -> decide(typed, poll)));
  }

  private Promise<Optional<Identity>> decide(boolean typed, Poll poll) {
    if (refuseClone().acts(typed)) {
      return Poll.done(known);
    }
    return poll.hasLasted(PATIENCE) ? Promise.failed(new IOException(obstacle())) : poll.again();
  }

  private Identity refuseClone() {
    if (known == Identity.CLONE) {
      throw VmftException.badInput(obstacle());
    }
    return known;
  }

  private Promise<Identity> ask() {
    return context
        .cluster()
        .callBack()
        .map(answers -> known = context.decisions().identity(known, answers));
  }

  private String obstacle() {
    return known.obstacle(context.cluster().self());
  }
}
