package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.demo.linux.RecordClient.Progress;

/**
 * What is on the guest's disk, compared with what it must contain.
 *
 * @param records complete records in the file
 * @param recordFault the first thing wrong with them; empty if nothing is
 * @param files complete files of the workload {@code churn}
 * @param round the latest round among these files
 * @param damagedFile the name of an incomplete file; empty if there is none
 */
record DiskContent(long records, String recordFault, int files, long round, String damagedFile) {
  private static final int MAX_LETTERS = 600;
  private static final Pattern RECORD = Pattern.compile("([1-9]\\d{0,17}) [a-z]*");

  /** Churn writes files of lines "ROUND LINE LINES"; this matches the last one. */
  private static final Pattern LAST_LINE = Pattern.compile("(\\d{1,18}) (\\d{1,4}) \\2\n");

  /** Churn syncs a file under this name before it renames it. */
  private static final String UNFINISHED = "new";

  /**
   * Reads a disk.
   *
   * @param data folder on the disk that the guest mounts as /data
   * @param seed of the clients' records
   * @param clients how far each of them was
   */
  static DiskContent read(Ext4Image image, String data, long seed, List<Progress> clients)
      throws IOException, InterruptedException {
    byte[] records = image.read(data + "/records");
    Map<String, byte[]> files = image.readAll(data + "/churn");
    files.remove(UNFINISHED);
    String damaged = "";
    long latest = 0;
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      long round = churnRound(file.getValue());
      damaged = round == 0 ? file.getKey() : damaged;
      latest = Math.max(latest, round);
    }
    DiskContent found = checkRecords(records, seed, clients);
    return new DiskContent(found.records, found.recordFault, files.size(), latest, damaged);
  }

  /**
   * Checks that the records file contains all acknowledged records in order, and no others except
   * records still in flight. An incomplete last line was being written.
   */
  static DiskContent checkRecords(byte[] content, long seed, List<Progress> clients) {
    long[] found = new long[clients.size()];
    long records = 0;
    String text = new String(content, ISO_8859_1);
    for (int at = 0, end; (end = text.indexOf('\n', at)) >= 0; at = end + 1) {
      long number = recordNumber(seed, text.substring(at, end));
      if (number == 0) {
        return ofRecords(records, "no complete record at byte " + at);
      }
      int client = (int) ((number - 1) % found.length);
      long expected = client + 1 + found[client] * found.length;
      if (number != expected) {
        return ofRecords(
            records, "expected %d of client %d, found %d".formatted(expected, client + 1, number));
      }
      found[client]++;
      records++;
    }
    for (int client = 0; client < found.length; client++) {
      long sent = clients.get(client).sent();
      long acknowledged = clients.get(client).acknowledged();
      if (found[client] < acknowledged || found[client] > sent) {
        return ofRecords(
            records,
            "client %d sent %d records, %d were acknowledged, %d are on the disk"
                .formatted(client + 1, sent, acknowledged, found[client]));
      }
    }
    return ofRecords(records, "");
  }

  private static DiskContent ofRecords(long records, String fault) {
    return new DiskContent(records, fault, 0, 0, "");
  }

  /** A record: its number, and letters that follow from seed and number. */
  static String record(long seed, long number) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L + number);
    int letters = random.nextInt(MAX_LETTERS); // Many records in a block, and some across two.
    StringBuilder text = new StringBuilder().append(number).append(' ');
    random.ints(letters, 'a', 'z' + 1).forEach(letter -> text.append((char) letter));
    return text.toString();
  }

  /** The number of a complete record of this seed; 0 for anything else. */
  private static long recordNumber(long seed, String text) {
    Matcher record = RECORD.matcher(text);
    if (!record.matches()) {
      return 0;
    }
    long number = Long.parseLong(record.group(1));
    return record(seed, number).equals(text) ? number : 0;
  }

  /** The round of a complete churn file; 0 for anything else. */
  static long churnRound(byte[] content) {
    String text = new String(content, ISO_8859_1);
    int lastLine = text.lastIndexOf('\n', Math.max(0, text.length() - 2)) + 1;
    Matcher last = LAST_LINE.matcher(text.substring(lastLine));
    if (!last.matches()) {
      return 0;
    }
    long round = Long.parseLong(last.group(1));
    int lines = Integer.parseInt(last.group(2));
    StringBuilder expected = new StringBuilder();
    for (int line = 1; line <= lines; line++) {
      expected.append(round).append(' ').append(line).append(' ').append(lines).append('\n');
    }
    return expected.toString().equals(text) ? round : 0;
  }
}
