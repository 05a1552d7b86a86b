package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.core.ByteRange;
import vmft.device.disk.DiskRequest;
import vmft.disk.CopyOrder;
import vmft.sim.SimStorage.BlockContent;

/**
 * The separate disk of a new backup, which is copied from the live one's, as {@link
 * vmft.disk.CopyingDiskLink} does.
 */
final class JoiningDisk {
  private static final int BLOCKS_PER_CHUNK = 2;
  private static final long RETRY_PAUSE = 20 * MILLISECOND;

  private final SimHost host;
  private final SimDiskServer source;
  private final DiskClient client;
  private final CopyOrder order =
      new CopyOrder(
          (long) SimStorage.BLOCKS * BlockContent.BYTES,
          BLOCKS_PER_CHUNK * BlockContent.BYTES,
          this::copy);

  /** Chunks that wait for {@link #view}. */
  private final List<Integer> early = new ArrayList<>();

  /** What the live disk contains; null until it has been received. */
  private List<BlockContent> view;

  private DiskRequest first;
  private boolean complete;

  JoiningDisk(SimHost host, SimDiskServer source, DiskClient client) {
    this.host = host;
    this.source = source;
    this.client = client;
  }

  /** A further copy, of these parts only. */
  JoiningDisk again(List<ByteRange> ranges) {
    JoiningDisk next = new JoiningDisk(host, source, client);
    next.order.limitTo(ranges);
    return next;
  }

  void submit(DiskRequest request) {
    if (complete) {
      client.send(request);
    } else if (first == null) {
      first = request;
      openView();
      order.begin();
    } else {
      order.await(request.offset(), request.length(), () -> client.send(request));
    }
  }

  private void openView() {
    SimDiskConnection connection =
        source.connect(host, Optional.empty(), new SimDiskConnection.Client() {});
    host.runLater(RETRY_PAUSE, this::openViewAgain); // the server may have lost its power
    connection.toServer(() ->
        source.view(
            connection,
            content -> {
              connection.closeByClient();
              host.runWhenAwake(() -> onView(content));
            }));
  }

  private void openViewAgain() {
    if (view == null) {
      openView();
    }
  }

  private void onView(List<BlockContent> content) {
    if (view == null) {
      view = content;
      early.forEach(this::copy);
    }
  }

  private void copy(int chunk) {
    if (view == null) {
      early.add(chunk);
      return;
    }
    int from = chunk * BLOCKS_PER_CHUNK;
    client.copy(
        from,
        view.subList(from, from + BLOCKS_PER_CHUNK),
        ok -> {
          if (ok) {
            onCopied(chunk);
          } else {
            host.depositDiskLost("cannot copy the live replica's disk");
          }
        });
  }

  private void onCopied(int chunk) {
    order.onCopied(chunk);
    if (order.isComplete()) {
      complete = true;
      host.world.log.add(host.role, "has copied the disk", "");
      client.send(first);
    }
  }
}
