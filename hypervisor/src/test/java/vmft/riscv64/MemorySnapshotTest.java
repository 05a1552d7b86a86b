package vmft.riscv64;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.riscv64.AccessedBitsTest.paged;
import static vmft.riscv64.AccessedBitsTest.ram;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.core.Daemon;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;
import vmft.riscv64.AccessedBitsTest.Pages;

/** A snapshot shows memory as it was, while the guest and its devices keep changing it. */
@Tag("slow")
class MemorySnapshotTest extends EveryEngineTest {
  private static final int PAGE = MemorySnapshot.PAGE_BYTES;
  private static final long DMA = Guest.RAM + 0x30_0000;

  private static MemorySnapshot snapshot(Guest guest) {
    return guest.engine.snapshotMemory(0);
  }

  private static byte[] read(MemorySnapshot snapshot) {
    byte[] all = new byte[snapshot.pages() * PAGE];
    for (int page = 0; page < snapshot.pages(); page++) {
      snapshot.read(page, all, page * PAGE);
    }
    return all;
  }

  /** Runs the guest, with writes by a device in between. */
  private static void runWithDevice(Guest guest, long end, Random random) {
    while (guest.engine.count() < end) {
      guest.run(Math.min(end, guest.engine.count() + 1 + random.nextInt(20_000)));
      guest.engine.memory().putLong(DMA + 8L * random.nextInt(1 << 15), random.nextLong());
    }
  }

  @Test
  void readerSeesMemoryAsItWasWhileGuestRuns() {
    try (Guest guest = paged(Pages.MANY)) {
      Random random = new Random(1);
      for (int round = 0; round < 50; round++) {
        runWithDevice(guest, guest.engine.count() + 10_000, random);
        try (MemorySnapshot snapshot = snapshot(guest)) {
          byte[] before = ram(guest);
          CompletableFuture<byte[]> seen =
              CompletableFuture.supplyAsync(() -> read(snapshot), Daemon.executor("test"));
          runWithDevice(guest, guest.engine.count() + 100_000, random);
          assertThat(Arrays.equals(seen.join(), before)).as("round %d", round).isTrue();
        }
      }
    }
  }

  @Test
  void readerSeesMemoryAsItWasBeforeItWasCleared() {
    try (Guest guest = paged(Pages.MANY)) {
      runWithDevice(guest, 100_000, new Random(2));
      guest.engine.takeChangedPages();
      try (MemorySnapshot snapshot = snapshot(guest)) {
        byte[] before = ram(guest);
        guest.engine.clearMemory();
        guest.engine.memory().putLong(DMA, -1);
        byte[] between = ram(guest);
        try (MemorySnapshot later = snapshot(guest)) {
          guest.engine.clearMemory();
          assertThat(read(later)).isEqualTo(between);
        }
        assertThat(read(snapshot)).isEqualTo(before);
      }
      assertThat(ram(guest)).containsOnly(0);
    }
  }

  @Test
  void reservingPagesChangesNothingWhateverTheirNumbers() {
    try (Guest guest = paged(Pages.MANY)) {
      runWithDevice(guest, 100_000, new Random(3));
      byte[] before = ram(guest);
      long pages = before.length / PAGE;

      guest.engine.reservePages(new long[] {0, pages - 1, pages, -1, Long.MAX_VALUE});

      assertThat(Arrays.mismatch(ram(guest), before)).isEqualTo(-1);
    }
  }

  @Test
  void severalSnapshotsDoNotDisturbEachOther() {
    try (Guest guest = paged(Pages.MANY)) {
      Random random = new Random(4);
      List<MemorySnapshot> snapshots = new ArrayList<>();
      List<byte[]> expected = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        runWithDevice(guest, guest.engine.count() + 100_000, random);
        expected.add(ram(guest));
        snapshots.add(snapshot(guest));
        if (i % 3 == 2) {
          int which = random.nextInt(snapshots.size());
          try (MemorySnapshot snapshot = snapshots.remove(which)) {
            assertThat(Arrays.equals(read(snapshot), expected.remove(which))).isTrue();
          }
        }
      }
    }
  }

  /** The guest clears accessed bits without a fence, so it would see any change of the TLB. */
  @Test
  void guestDoesNotNoticeSnapshots() {
    try (Guest observed = paged(Pages.MANY);
        Guest alone = paged(Pages.MANY)) {
      Random random = new Random(5);
      while (observed.engine.count() < 4_000_000) {
        observed.run(observed.engine.count() + 1 + random.nextInt(100_000));
        snapshot(observed).close();
      }
      alone.run(observed.engine.count());
      assertThat(observed.state()).usingRecursiveComparison().isEqualTo(alone.state());
      assertThat(Arrays.equals(ram(observed), ram(alone))).isTrue();
    }
  }

  @Test
  void restoredGuestContinuesLikeOriginal() {
    try (Guest original = paged(Pages.MANY);
        Guest restored = paged(Pages.MANY)) {
      long start = 1_000_000;
      long end = 4_000_000;
      original.run(start);
      original.engine.dropCaches();
      HartState state = original.state();
      try (MemorySnapshot snapshot = snapshot(original)) {
        runWithDevice(original, end, new Random(2));
        restored.engine.memory().write(Guest.RAM, read(snapshot), 0, Guest.RAM_BYTES);
      }
      restored.engine.importState(state);
      runWithDevice(restored, end, new Random(2));
      assertThat(restored.state()).usingRecursiveComparison().isEqualTo(original.state());
      assertThat(Arrays.equals(ram(restored), ram(original))).isTrue();
    }
  }

  @Test
  void changedPagesAreFoundWithoutEffectOnGuest() {
    try (Guest tracked = paged(Pages.MANY);
        Guest other = paged(Pages.MANY)) {
      byte[] copy = new byte[Guest.RAM_BYTES];
      Random random = new Random(3);
      for (int round = 0; round < 200; round++) {
        long end = tracked.engine.count() + 1 + random.nextInt(20_000);
        long seed = random.nextLong();
        runWithDevice(tracked, end, new Random(seed));
        runWithDevice(other, end, new Random(seed));
        GuestMemory memory = tracked.engine.memory();
        tracked.engine.takeChangedPages().stream()
            .forEach(page -> memory.read(Guest.RAM + (long) page * PAGE, copy, page * PAGE, PAGE));
        assertThat(Arrays.equals(copy, ram(tracked))).as("round %d", round).isTrue();
      }
      assertThat(tracked.state()).usingRecursiveComparison().isEqualTo(other.state());
      assertThat(Arrays.equals(ram(tracked), ram(other))).isTrue();
    }
  }

  @Test
  void endOfMachineEndsSnapshot() {
    Guest guest = paged(Pages.MANY);
    MemorySnapshot snapshot = snapshot(guest);
    guest.close();
    if (engine == Engine.JIT) { // the other has copied everything
      assertThatThrownBy(() -> read(snapshot)).hasMessageContaining("the machine ended");
    }
    snapshot.close();
  }

  @Test
  void releasedMemoryIsZeroUntilTheGuestStoresThereAgain() {
    try (Guest releasing = paged(Pages.MANY);
        Guest writing = paged(Pages.MANY)) {
      long block = Guest.RAM + GuestMemory.BLOCK_BYTES;
      GuestMemory memory = releasing.engine.memory();
      byte[] copy = new byte[Guest.RAM_BYTES];
      runWithDevice(releasing, 100_000, new Random(6));
      runWithDevice(writing, 100_000, new Random(6));
      for (int round = 0; round < 6; round++) {
        try (MemorySnapshot earlier = snapshot(releasing)) {
          byte[] before = ram(writing);
          releasing.run(releasing.engine.count() + 50_000);
          writing.run(releasing.engine.count());
          memory.release(block, GuestMemory.BLOCK_BYTES);
          writing
              .engine
              .memory()
              .write(block, new byte[GuestMemory.BLOCK_BYTES], 0, GuestMemory.BLOCK_BYTES);
          releasing.run(releasing.engine.count() + round % 2 * 50_000L);
          writing.run(releasing.engine.count());
          assertThat(Arrays.mismatch(read(earlier), before)).isEqualTo(-1);
        }
        releasing.engine.takeChangedPages().stream()
            .forEach(page -> memory.page(page).get(copy, page * PAGE, PAGE));
        assertThat(Arrays.mismatch(copy, ram(writing))).isEqualTo(-1);
      }
    }
  }
}
