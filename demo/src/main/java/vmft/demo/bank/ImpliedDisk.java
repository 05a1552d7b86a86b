package vmft.demo.bank;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.device.disk.DiskRequest;
import vmft.image.GuestFiles;
import vmft.log.LogEntry.OutputKind;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.replay.Output;
import vmft.trace.TraceReader;

/**
 * What a disk must contain after all requests in a log, executed in order. The bank never has two
 * requests for the same sector in flight, so the order is unambiguous.
 */
final class ImpliedDisk {
  private static final int SECTOR_BYTES = 512;
  private static final int MAX_FINDINGS = 10;

  private final byte[] content;
  private final Map<Integer, DiskRequest> lastChange = new HashMap<>();
  private final List<String> findings = new ArrayList<>();
  private int requests;

  /** Takes the content before the first request, and changes it. */
  ImpliedDisk(byte[] content) {
    this.content = content;
  }

  /** Applies the requests of a machine that has powered off. */
  void replay(Path trace) throws IOException {
    try (TraceReader entries = TraceReader.open(trace);
        OfflineReplay replay =
            new OfflineReplay(
                TracedMachine.of(trace, entries.header(), GuestFiles.NONE).start(), entries)) {
      ReplayResult result = replay.onOutput(this::apply).run();
      if (!result.same()) {
        throw new IOException("trace " + trace + ": " + result.difference());
      }
    }
  }

  private void apply(Output output) {
    if (output.kind() == OutputKind.DISK) {
      apply(DiskRequest.parse(output.data()));
    }
  }

  void apply(DiskRequest request) {
    requests++;
    int from = Math.toIntExact(request.offset());
    int end = from + request.length();
    switch (request.operation()) {
      case WRITE -> System.arraycopy(request.data(), 0, content, from, request.length());
      case WRITE_ZEROES, WRITE_ZEROES_AND_UNMAP -> Arrays.fill(content, from, end, (byte) 0);
      case DISCARD -> {} // Discarded sectors may contain anything.
      case READ, FLUSH -> throw new IllegalArgumentException("changes nothing: " + request);
    }
    for (int sector = from / SECTOR_BYTES; sector * SECTOR_BYTES < end; sector++) {
      lastChange.put(sector, request);
    }
  }

  /** Compares with a real disk; {@link #findings} has the first ten sectors that differ. */
  void compare(byte[] found) {
    if (found.length != content.length) {
      findings.add("disk: expected %d bytes, found %d".formatted(content.length, found.length));
      return;
    }
    for (int sector = 0;
        sector < content.length / SECTOR_BYTES && findings.size() < MAX_FINDINGS;
        sector++) {
      DiskRequest last = lastChange.get(sector);
      boolean discarded = last != null && last.operation() == DiskRequest.Operation.DISCARD;
      int from = sector * SECTOR_BYTES;
      int end = from + SECTOR_BYTES;
      if (!discarded && Arrays.mismatch(content, from, end, found, from, end) >= 0) {
        findings.add(
            "sector %d differs from %s"
                .formatted(sector, last == null ? "what it was before" : "request " + last));
      }
    }
  }

  List<String> findings() {
    return findings;
  }

  /** How many requests were applied. */
  int requests() {
    return requests;
  }
}
