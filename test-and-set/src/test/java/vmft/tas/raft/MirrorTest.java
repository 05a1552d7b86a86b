package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.tas.Texts;
import vmft.tas.raft.Command.MalformedCommandException;

/** A reader that gets only changes sees what a reader of the whole table sees. */
@Tag("slow")
class MirrorTest {
  private final AtomicLong clock = new AtomicLong();
  private final TermTable table = new TermTable(clock::get);

  private static Mirror update(Mirror mirror, TermTable leader) throws MalformedCommandException {
    Mirror.Question asked = Mirror.Question.decode(ByteBuffer.wrap(mirror.next().encode()));
    return mirror.after(ByteBuffer.wrap(leader.changes(asked)));
  }

  @Test
  void followsClaimsThatChangeBetweenItsPagesAndLeaders() throws MalformedCommandException {
    Random random = new Random(5);
    List<TermTable> tables = List.of(table, new TermTable(() -> clock.get() - 12_345));
    TermTable leader = table;
    Mirror mirror = Mirror.empty("m1", "m8");
    int complete = 0;
    for (int step = 0; step < 150; step++) {
      for (int left = random.nextInt(step % 20 == 0 ? 8000 : 100); left > 0; left--) {
        Term term = new Term("m" + random.nextInt(4000), 1 + step / 40);
        tables.forEach(it -> it.claim(term, "a"));
        clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(random.nextInt(20)));
      }
      leader = step % 15 == 0 ? tables.get(random.nextInt(2)) : leader;
      mirror = update(mirror, leader);
      if (mirror.complete()) {
        complete++;
        assertThat(mirror.winners()).isEqualTo(leader.winners("m1", "m8"));
      }
    }
    assertThat(complete).isBetween(100, 145);
  }

  @Test
  void forgetsAFreedText() throws MalformedCommandException {
    String digest = Texts.digest("a");
    table.claim(new Term(Texts.from(digest) + "0", 1), "a");
    Mirror mirror = update(Mirror.empty(Texts.from(digest), Texts.end(digest)), table);
    assertThat(mirror.winners()).hasSize(1);

    table.free(List.of(digest));

    assertThat(update(mirror, table).winners()).isEmpty();
  }

  @Test
  void repetitionCostsTenBytesAndAnUnchangedClaimNothing() throws MalformedCommandException {
    for (int machine = 0; machine < 500; machine++) {
      table.claim(new Term("m" + machine, 1), "a long text".repeat(10));
    }
    Mirror mirror = update(Mirror.empty("", "~"), table);
    assertThat(table.changes(mirror.next())).hasSize(28);

    table.touch("m7");
    assertThat(table.changes(mirror.next())).hasSize(28 + 10);
  }
}
