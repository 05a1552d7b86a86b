package vmft.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.sim.SimStorage.BlockContent;

/** Checks that one guest reads what it has written, wherever it has run in between. */
final class VolumeChecker implements DiskDevice.Observer {
  private final BlockContent[] blocks;

  /**
   * The contents that each outstanding read may return for each of its blocks. A read may also see
   * writes that overtake it.
   */
  private final Map<Long, List<Set<BlockContent>>> allowed = new HashMap<>();

  private final Consumer<DiskRequest> onChange;

  VolumeChecker(BlockContent[] atBoot, Consumer<DiskRequest> onChange) {
    this.onChange = onChange;
    this.blocks = atBoot.clone();
  }

  @Override
  public void requested(DiskRequest request) {
    if (request.operation() == Operation.READ) {
      List<Set<BlockContent>> now = new ArrayList<>();
      Arrays.stream(blocks).forEach(it -> now.add(new HashSet<>(List.of(it))));
      allowed.put(request.number(), now);
    } else if (request.operation().changesDisk()) {
      for (int i = 0; i < request.length() / BlockContent.BYTES; i++) {
        int block = firstBlock(request) + i;
        blocks[block] = SimVolume.contentOf(request, i);
        allowed.values().forEach(read -> read.get(block).add(blocks[block]));
      }
      onChange.accept(request);
    }
  }

  @Override
  public void completed(DiskDevice.Completion completion) {
    DiskRequest request = completion.request();
    List<Set<BlockContent>> expected = allowed.remove(request.number());
    for (int i = 0; expected != null && i < request.length() / BlockContent.BYTES; i++) {
      BlockContent found = BlockContent.get(completion.data(), i);
      Set<BlockContent> legal = expected.get(firstBlock(request) + i);
      Violation.unless(
          legal.contains(found),
          "the guest reads what it has written",
          () -> "%s: expected %s, found %s".formatted(request, legal, found));
    }
  }

  private static int firstBlock(DiskRequest request) {
    return (int) request.offset() / BlockContent.BYTES;
  }
}
