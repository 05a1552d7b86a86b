package vmft.nbd.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.tls.TlsSettings;

/** Seeded runs of the client against a {@link WeakServer}. */
@Tag("slow")
final class ClientStormTest {
  private static final int SEEDS = Integer.getInteger("vmft.storms", 1000);
  private static final int STEPS = 400;
  private static final int MOST_STEPS_TO_END = 100_000;
  private static final int BYTES = 48;
  private static final int LONGEST = 12;
  private static final ClientSettings SETTINGS =
      new ClientSettings(
          Duration.ofSeconds(1),
          Duration.ofSeconds(1),
          Duration.ofSeconds(1),
          Duration.ofMillis(1),
          Duration.ofMillis(1),
          64 << 10,
          64 << 10,
          700,
          Duration.ofSeconds(1),
          List.of(),
          TlsSettings.LOCAL_ONLY);

  @Test
  void losesNoAnsweredWriteAndAnswersEveryRequestOnce() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      try {
        new Storm(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }

  private static final class Storm {
    private final Random random;
    private final ClientCore core = new ClientCore(SETTINGS, state -> {}, 0);
    private final WeakServer server;
    private final RequestSplitter parts;
    private final ReadCheck check = new ReadCheck(BYTES);
    private long now;
    private int asked;

    Storm(long seed) {
      random = new Random(seed);
      server = new WeakServer(random, core, BYTES);
      parts = new RequestSplitter(server.info(), SETTINGS.maxRequestBytes());
    }

    void run() {
      for (int step = 0; step < STEPS; step++) {
        now += Duration.ofMillis(random.nextInt(20)).toNanos();
        step();
      }
      for (int step = 0; core.state().pending() > 0; step++) {
        assertThat(step).as("steps until all is answered").isLessThan(MOST_STEPS_TO_END);
        now += Duration.ofMillis(50).toNanos();
        serve();
      }
      assertThat(check.callbacks()).isEqualTo(asked);
    }

    private void step() {
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3 -> write();
        case 4 -> zero();
        case 5, 6 -> read();
        case 7 -> flush();
        case 8 -> misfortune();
        default -> serve();
      }
    }

    private void serve() {
      if (!server.connected()) {
        server.accept(now);
      } else if (random.nextBoolean()) {
        server.work();
      } else {
        server.answer(now);
      }
      core.onTick(now).ifPresent(why -> server.hangUp(why, now));
    }

    private void misfortune() {
      if (server.connected() && random.nextInt(4) == 0) {
        if (random.nextBoolean()) {
          server.losePower(now);
        } else {
          server.hangUp("cable pulled", now);
        }
      }
    }

    private void write() {
      int from = random.nextInt(BYTES - LONGEST);
      byte[] bytes = new byte[1 + random.nextInt(LONGEST)];
      random.nextBytes(bytes);
      asked++;
      check.writing(from, bytes);
      core.submit(parts.write(from, bytes, status -> check.written(from, bytes)), now);
    }

    private void zero() {
      int from = random.nextInt(BYTES - LONGEST);
      byte[] bytes = new byte[1 + random.nextInt(LONGEST)];
      asked++;
      check.writing(from, bytes);
      core.submit(
          parts.zeroes(from, bytes.length, true, status -> check.written(from, bytes)), now);
    }

    private void read() {
      int from = random.nextInt(BYTES - LONGEST);
      int length = 1 + random.nextInt(LONGEST);
      asked++;
      ReadCheck.Look look = check.look(from, length);
      core.submit(parts.read(from, length, (status, data) -> look.end(data)), now);
    }

    private void flush() {
      asked++;
      ReadCheck.Look look = check.look(0, BYTES);
      core.submit(List.of(core.flush(status -> look.end(stable()))), now);
    }

    private byte[] stable() {
      byte[] found = new byte[BYTES];
      for (int at = 0; at < BYTES; at++) {
        found[at] = server.stable(at);
      }
      return found;
    }
  }
}
