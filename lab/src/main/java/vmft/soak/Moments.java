package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Chooses when the power fails. Each method returns when that moment has come. */
interface Moments {
  /**
   * @param name completes "the power fails"
   * @param lead for how long the others outlive the first host
   * @param first the host that loses power first; empty for any order
   */
  record Moment(String name, Optional<String> first, Duration lead) {
    Moment(String name) {
      this(name, Optional.empty(), Duration.ZERO);
    }
  }

  /** The share of the recoveries that are cut short. */
  double interrupted();

  /** Clients get answers. */
  Moment duringWork(Random random) throws IOException, InterruptedException;

  /** The hosts have just returned. */
  Moment duringRecovery(Random random) throws IOException, InterruptedException;

  /** For a machine that boots again: before, while and after a backup joins. */
  Moments BLIND =
      new Moments() {
        @Override
        public double interrupted() {
          return 1 / 3.0;
        }

        @Override
        public Moment duringWork(Random random) throws InterruptedException {
          TimeUnit.MILLISECONDS.sleep(random.nextInt(10_000));
          return new Moment("under load");
        }

        @Override
        public Moment duringRecovery(Random random) throws InterruptedException {
          TimeUnit.MILLISECONDS.sleep(random.nextInt(25_000));
          return new Moment("soon after the last time");
        }
      };
}
