package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;
import vmft.core.ByteRange;

class ChangedRangesTest {
  @Test
  void rangesThatTouchBecomeOne() {
    ChangedRanges changed = new ChangedRanges(10);
    changed.add(new ByteRange(30, 40));
    changed.add(new ByteRange(0, 10));
    changed.add(new ByteRange(41, 50));
    changed.add(new ByteRange(10, 35));
    assertThat(changed.toList()).containsExactly(new ByteRange(0, 40), new ByteRange(41, 50));
  }

  @Test
  void noChangeIsLostAtTheLimit() {
    ChangedRanges changed = new ChangedRanges(50);
    BitSet missing = new BitSet();
    Random random = new Random(1);
    for (int i = 0; i < 300; i++) {
      int offset = random.nextInt(1 << 20);
      int end = offset + 1 + random.nextInt(100);
      changed.add(new ByteRange(offset, end));
      missing.set(offset, end);
    }
    assertThat(changed.toList()).hasSizeBetween(2, 50);
    changed.toList().forEach(it -> missing.clear((int) it.offset(), (int) it.end()));
    assertThat(missing.isEmpty()).isTrue();
  }
}
