package vmft.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.sim.SimStorage.BlockContent;

/**
 * What one replica's guest may find on its disk, given everything it has requested and seen. Checks
 * the guest's reads and the real content of the disk against it.
 */
final class DiskModel implements DiskDevice.Observer {
  private final Role role;
  private final DiskChecker checker;
  private final SimStorage storage;
  private final List<BlockModel> blocks = new ArrayList<>();

  DiskModel(Role role, SimStorage storage, DiskChecker checker) {
    this.role = role;
    this.storage = storage;
    this.checker = checker;
    for (int i = 0; i < SimStorage.BLOCKS; i++) {
      blocks.add(new BlockModel());
    }
  }

  // ---- what the guest requests and sees --------------------------------------------------------

  @Override
  public void requested(DiskRequest request) {
    checker.requested(role, request);
    long number = request.number();
    forEachBlock(
        request,
        (block, index) -> {
          switch (request.operation()) {
            case READ -> block.startRead(number);
            case FLUSH -> block.startFlush(number);
            case WRITE -> block.startWrite(number, Set.of(BlockContent.get(request.data(), index)));
            case DISCARD -> block.startWrite(number, Set.of(BlockModel.ANYTHING));
            case WRITE_ZEROES, WRITE_ZEROES_AND_UNMAP ->
                block.startWrite(number, Set.of(BlockContent.ZEROS));
          }
        });
  }

  @Override
  public void completed(DiskDevice.Completion completion) {
    DiskRequest request = completion.request();
    boolean ok = completion.ok();
    forEachBlock(
        request,
        (block, index) -> {
          switch (request.operation()) {
            case READ -> {
              BlockContent found = ok ? BlockContent.get(completion.data(), index) : null;
              Violation.unless(
                  block.endRead(request.number(), found),
                  "a read returns what was written",
                  () -> role + ": " + request + " returned " + found + " as block " + index);
            }
            case FLUSH -> block.endFlush(request.number(), ok);
            default -> block.endWrite(request.number(), ok);
          }
        });
    checker.completed(role, completion);
  }

  private interface BlockAction {
    void accept(BlockModel block, int index);
  }

  /** A flush concerns every block. */
  private void forEachBlock(DiskRequest request, BlockAction action) {
    boolean flush = request.operation() == Operation.FLUSH;
    int first = (int) (request.offset() / BlockContent.BYTES);
    int count = flush ? blocks.size() : request.length() / BlockContent.BYTES;
    for (int index = 0; index < count; index++) {
      action.accept(blocks.get(first + index), index);
    }
  }

  // ---- comparison with the disk ----------------------------------------------------------------

  void checkContent() {
    for (int i = 0; i < SimStorage.BLOCKS; i++) {
      int number = i;
      BlockContent found = storage.read(i);
      Violation.unless(
          blocks.get(i).allows(found) || awaitsRepeat(i),
          "the disk holds what the log implies",
          () ->
              "block %d: %s, %s expects one of %s"
                  .formatted(number, found, role, blocks.get(number)));
    }
  }

  /** Checks that flushed data would survive a power failure now. */
  void checkDurable() {
    for (int i = 0; i < SimStorage.BLOCKS; i++) {
      int number = i;
      for (BlockContent content : storage.afterPowerFailure(i)) {
        Violation.unless(
            blocks.get(i).allowsAfterPowerFailure(content),
            "a completed flush makes earlier writes durable",
            () -> role + ": after a power failure, block " + number + " could be " + content);
      }
    }
  }

  /** Whether a power failure reverted this block and the client has not repeated the write yet. */
  private boolean awaitsRepeat(int block) {
    BlockContent content = storage.read(block);
    return storage.reverted(block)
        && !blocks.get(block).allows(content)
        && blocks.get(block).allowsAfterPowerFailure(content);
  }

  /** Whether clients have repeated every write lost in a power failure. */
  boolean restored() {
    return IntStream.range(0, SimStorage.BLOCKS).noneMatch(this::awaitsRepeat);
  }

  /**
   * Accepts the loss of writes that no client can repeat any more. Returns false if none is lost.
   */
  boolean acceptLostWrites() {
    int[] lost = IntStream.range(0, SimStorage.BLOCKS).filter(this::awaitsRepeat).toArray();
    for (int block : lost) {
      blocks.get(block).revertTo(storage.read(block));
    }
    return lost.length > 0;
  }

  /** The content of every block; empty for blocks that may change without another request. */
  List<Optional<BlockContent>> stableContent() {
    return IntStream.range(0, SimStorage.BLOCKS)
        .mapToObj(i ->
            blocks.get(i).isStable() && !storage.reverted(i)
                ? Optional.of(storage.read(i))
                : Optional.<BlockContent>empty())
        .toList();
  }
}
