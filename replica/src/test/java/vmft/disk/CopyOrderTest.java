package vmft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.core.ByteRange;

class CopyOrderTest {
  private static final int CHUNK = 100;

  private final List<Integer> copying = new ArrayList<>();
  private final List<String> ran = new ArrayList<>();

  private CopyOrder disk(long bytes) {
    return new CopyOrder(bytes, CHUNK, copying::add);
  }

  @Test
  void copiesEachChunkOnceFewAtATime() {
    CopyOrder order = disk(10 * CHUNK - 1);
    order.begin();
    assertThat(copying).containsExactly(0, 1, 2, 3);
    for (int done = 0; done < 10; done++) {
      assertThat(order.isComplete()).isFalse();
      order.onCopied(copying.get(done));
    }
    assertThat(copying).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
    assertThat(order.isComplete()).isTrue();
  }

  @Test
  void requestWaitsForItsChunksWhichComeNext() {
    CopyOrder order = disk(10 * CHUNK);
    order.begin();
    order.await(8 * CHUNK - 1, 2, () -> ran.add("write"));
    order.await(0, 0, () -> ran.add("flush"));
    order.onCopied(0);
    order.onCopied(1);
    assertThat(copying).endsWith(7, 8);
    order.onCopied(7);
    assertThat(ran).containsExactly("flush");
    order.onCopied(8);
    assertThat(ran).containsExactly("flush", "write");
    order.await(7 * CHUNK, 2 * CHUNK, () -> ran.add("read"));
    assertThat(ran).as("copied before").endsWith("read");
  }

  @Test
  void skipsWholeChunksOfAnEqualRangeUnlessTheirCopyHasBegun() {
    CopyOrder order = disk(10 * CHUNK);
    order.begin();
    order.await(3 * CHUNK, 1, () -> ran.add("begun"));
    order.await(5 * CHUNK, 1, () -> ran.add("equal"));
    order.skip(new ByteRange(3 * CHUNK, 7 * CHUNK - 1));
    order.skip(new ByteRange(7 * CHUNK + 1, Long.MAX_VALUE));
    assertThat(ran).containsExactly("equal");
    for (int done = 0; done < 6; done++) {
      assertThat(order.isComplete()).isFalse();
      order.onCopied(copying.get(done));
    }
    assertThat(copying).containsExactly(0, 1, 2, 3, 6, 7);
    assertThat(ran).containsExactly("equal", "begun");
    assertThat(order.isComplete()).isTrue();
  }

  @Test
  void requestThatWaitsForChunkInProgressDoesNotCopyItAgain() {
    CopyOrder order = disk(5 * CHUNK);
    order.begin();
    order.await(0, 1, () -> ran.add("one"));
    order.await(0, 5 * CHUNK, () -> ran.add("all"));
    for (int done = 0; done < 5; done++) {
      order.onCopied(copying.get(done));
    }
    assertThat(copying).containsExactly(0, 1, 2, 3, 4);
    assertThat(ran).containsExactly("one", "all");
    assertThat(order.isComplete()).isTrue();
  }
}
