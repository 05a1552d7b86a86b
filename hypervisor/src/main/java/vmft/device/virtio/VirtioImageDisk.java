package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import vmft.device.Device;
import vmft.device.StateWriter;
import vmft.device.disk.DiskImage.Extent;
import vmft.device.disk.OverlayDisk;
import vmft.device.virtio.Virtqueue.Chain;

/**
 * A disk that is part of the machine's state. Its requests need no log entries. Like a real disk,
 * it keeps its content across resets.
 *
 * <p>It postpones all requests until the image's data is at hand: a host's disk that stalls makes
 * the guest stand still, but not the replica.
 */
public final class VirtioImageDisk extends VirtioBlock {
  private final OverlayDisk disk;

  /** Bytes of the oldest request that have been transferred; a large one needs several stops. */
  private long transferred;

  public VirtioImageDisk(Slot slot, OverlayDisk disk) {
    super(slot, disk.config(), "vmft-" + disk.config().sha256(), 0);
    this.disk = disk;
  }

  @Override
  void onNotified(Virtqueue queue) {
    transferred = queue.postponed() ? transferred : 0; // or what is left from before a reset
    queue.setPostponed(true);
  }

  /** Looks at the requests that {@link #serve} will find, unless they overwrite each other. */
  @Override
  public boolean preparePostponed() {
    List<Extent> needed = new ArrayList<>();
    try {
      long work = 0;
      long start = transferred;
      int available = queue(0).available();
      for (int i = 0; i < available && work < MAX_WORK_PER_STOP; i++) {
        Chain chain = queue(0).peek(i);
        work += chain.cost();
        Request request = parse(chain);
        if (isPossible(request) && start < request.dataBytes()) {
          disk.addExtents(
              needed, request.sectorAt(start), request.partBytes(start), request.type() == OUT);
        }
        start = 0;
      }
    } catch (MalformedQueueException e) {
      // serve() finds it as well
    }
    return disk.prepare(needed);
  }

  @Override
  void serve(Virtqueue queue) throws MalformedQueueException {
    serveEach(
        queue,
        chain -> {
          Request request = parse(chain);
          Outcome outcome = carryOut(request);
          if (outcome == null) {
            queue.setPostponed(true);
            return false;
          }
          transferred = 0;
          queue.take();
          finish(request, outcome);
          return true;
        });
  }

  /** Returns null if there is more to transfer. */
  private Outcome carryOut(Request request) {
    return switch (request.type()) {
      case IN, OUT -> isPossible(request) ? transfer(request) : Outcome.FAILED;
      case FLUSH -> Outcome.DONE; // writes last as long as the machine
      case GET_ID -> identify(request);
      default -> Outcome.UNSUPPORTED;
    };
  }

  private boolean isPossible(Request request) {
    return switch (request.type()) {
      case IN -> isTransfer(request);
      case OUT -> disk.config().writable() && isTransfer(request);
      default -> false;
    };
  }

  /** Transfers the next part. The guest may have changed the request since the last one. */
  private Outcome transfer(Request request) {
    long length = request.dataBytes();
    if (transferred < length) {
      long sector = request.sectorAt(transferred);
      int part = request.partBytes(transferred);
      if (request.type() == IN) {
        request.chain().write(memory, transferred, disk.read(sector, part));
      } else if (!disk.write(sector, request.data(memory, transferred))) {
        return Outcome.FAILED;
      }
      transferred += part;
    }
    if (transferred < length) {
      return null;
    }
    return request.type() == IN ? new Outcome(Status.OK, length) : Outcome.DONE;
  }

  @Override
  public void fingerprint(StateWriter out) {
    save(out);
    disk.fingerprint(out);
  }

  @Override
  public void save(StateWriter out) {
    super.save(out);
    out.putLong(transferred);
  }

  /** Snapshots of older releases end earlier. */
  @Override
  public void restore(ByteBuffer in) {
    super.restore(in);
    transferred = Device.getLongIfSaved(in);
    if (transferred < 0 || transferred % Request.MAX_PART_BYTES != 0) {
      throw new IllegalArgumentException("disk: transferred=" + transferred);
    }
  }
}
