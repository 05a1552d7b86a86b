package vmft.nbd.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Answered writes that no flush has covered. A disk may lose them in a power failure, but then its
 * machine loses power too and restarts. A guest whose disk <em>server</em> lost power would never
 * know, so the client keeps these writes and repeats them on the next connection. Nor can a replica
 * that takes over repeat them, so they are flushed soon.
 *
 * <p>Each byte is kept once, as last written.
 */
final class UnflushedWrites {
  /** Estimated memory of an entry without its data. */
  private static final int ENTRY_BYTES = 64;

  /** The data of a range of zeros. */
  private static final byte[] ZEROS = {};

  private final TreeMap<Long, Entry> byStart = new TreeMap<>();
  private long bytes;
  private long lastAnswer;

  private record Entry(long length, byte[] data, boolean mayTrim, long answer) {
    long memory() {
      return (long) data.length + ENTRY_BYTES;
    }

    Entry slice(long from, long newLength) {
      byte[] part =
          data.length == 0 ? ZEROS : Arrays.copyOfRange(data, (int) from, (int) (from + newLength));
      return new Entry(newLength, part, mayTrim, answer);
    }
  }

  /** Records an answered request that modified the export. */
  void onAnswered(ClientRequest request) {
    lastAnswer++;
    remove(request.offset(), request.end());
    if (request.operation() == ClientRequest.Operation.WRITE) {
      int from = request.sourceFrom();
      int length = (int) request.length();
      byte[] data =
          length == request.source().length
              ? request.source()
              : Arrays.copyOfRange(request.source(), from, from + length);
      put(request.offset(), new Entry(length, data, false, lastAnswer));
    } else if (request.operation() == ClientRequest.Operation.ZEROES) {
      put(request.offset(), new Entry(request.length(), ZEROS, request.mayTrim(), lastAnswer));
    }
  }

  private void remove(long start, long end) {
    Map.Entry<Long, Entry> last = byStart.lowerEntry(end);
    while (last != null && last.getKey() + last.getValue().length() > start) {
      remove(last.getKey(), last.getValue(), start, end);
      last = byStart.lowerEntry(last.getKey());
    }
  }

  private void remove(long at, Entry entry, long start, long end) {
    byStart.remove(at);
    bytes -= entry.memory();
    if (at < start) {
      put(at, entry.slice(0, start - at));
    }
    long entryEnd = at + entry.length();
    if (entryEnd > end) {
      put(end, entry.slice(end - at, entryEnd - end));
    }
  }

  private void put(long at, Entry entry) {
    byStart.put(at, entry);
    bytes += entry.memory();
  }

  /** Number of the last recorded answer. */
  long lastAnswer() {
    return lastAnswer;
  }

  /** Drops everything answered up to the given number, because a flush covered it. */
  void onFlushed(long answer) {
    byStart.values().removeIf(entry -> entry.answer() <= answer);
    bytes = byStart.values().stream().mapToLong(Entry::memory).sum();
  }

  /** The kept writes as requests. They do not overlap, so their order does not matter. */
  List<ClientRequest> asRequests(ClientRequest.Callback callback) {
    List<ClientRequest> requests = new ArrayList<>();
    byStart.forEach((at, entry) ->
        requests.add(
            entry.data().length == 0
                ? ClientRequest.zeroes(at, entry.length(), entry.mayTrim(), callback)
                : ClientRequest.write(at, entry.data(), 0, (int) entry.length(), callback)));
    return requests;
  }

  boolean isEmpty() {
    return byStart.isEmpty();
  }

  /** Estimated memory in use. */
  long bytes() {
    return bytes;
  }

  void clear() {
    byStart.clear();
    bytes = 0;
  }
}
