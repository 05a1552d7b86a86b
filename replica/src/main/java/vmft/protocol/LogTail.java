package vmft.protocol;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import vmft.channel.Message.Batch;
import vmft.log.EntryCodec;
import vmft.log.EntryEncoder;
import vmft.log.LogPosition;
import vmft.log.MalformedDataException;

/** The batches that a backup has received, and that the other backup may lack. */
final class LogTail {
  private final Deque<Batch> batches = new ArrayDeque<>();

  void add(Batch batch) {
    if (batch.entryCount() > 0) {
      batches.addLast(batch);
    }
    while (!batches.isEmpty() && batch.commonEnd().isAtLeast(batches.peekFirst().end())) {
      batches.removeFirst();
    }
  }

  boolean reachesBackTo(LogPosition position) {
    return !batches.isEmpty() && position.isAtLeast(batches.peekFirst().first());
  }

  /** The entries from a position on. The two backups' batches may end at different ones. */
  List<Batch> from(LogPosition position) {
    return batches.stream()
        .filter(it -> !position.isAtLeast(it.end()))
        .map(it -> cut(it, position))
        .toList();
  }

  private static Batch cut(Batch batch, LogPosition position) {
    int known = (int) Math.max(0, position.value() - batch.first().value());
    EntryEncoder rest = new EntryEncoder();
    try {
      EntryCodec.unpack(batch.entries(), batch.entryCount()).stream()
          .skip(known)
          .forEach(rest::append);
    } catch (MalformedDataException e) {
      throw new IllegalStateException(e); // it was decoded when it arrived
    }
    return new Batch(
        batch.first().plus(known),
        rest.entryCount(),
        rest.take(),
        batch.horizon(),
        batch.releasedEnd(),
        batch.guestTicks());
  }
}
