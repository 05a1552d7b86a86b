package vmft.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CheckpointSizeTest {
  private static final long MIB = 1 << 20;
  private static final CheckpointSize FULL = new CheckpointSize(1_000 * MIB, 2_000);

  @Test
  void changesAreReplacedWhenTheyTakeMuchSpaceOrMuchTime() {
    assertThat(new CheckpointSize(500 * MIB, 2_000).outweighs(FULL, 32 * MIB)).isFalse();
    assertThat(new CheckpointSize(501 * MIB, 1_002).outweighs(FULL, 32 * MIB)).isTrue();
    assertThat(new CheckpointSize(50 * MIB, 2_001).outweighs(FULL, 32 * MIB)).isTrue();
  }

  @Test
  void smallMachineIsNotWrittenInFullAllTheTime() {
    CheckpointSize small = new CheckpointSize(MIB, 4);

    assertThat(new CheckpointSize(30 * MIB, 500).outweighs(small, 32 * MIB)).isFalse();
  }
}
