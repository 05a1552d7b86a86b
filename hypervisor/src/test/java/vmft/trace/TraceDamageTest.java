package vmft.trace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.RandomEntries;
import vmft.testing.HostileInput;

/** However a file is damaged, reading it yields only entries that were written. */
class TraceDamageTest {
  private static final int BLOCKS = 3;
  private static final int ENTRIES_PER_BLOCK = 10;
  private static final int FOOTER_BYTES = TraceSection.HEADER_BYTES + Long.BYTES;

  @TempDir private Path folder;
  private Path file;
  private byte[] sound;
  private final List<LogEntry> written = new ArrayList<>();

  @BeforeEach
  void writeThreeSmallBlocks() throws IOException {
    file = folder.resolve("run.trace");
    RandomEntries log = new RandomEntries(12);
    try (TraceWriter writer = TraceWriter.create(file, Traces.HEADER, Traces::failOnFault)) {
      for (int i = 0; i < BLOCKS; i++) {
        List<LogEntry> entries = log.next(ENTRIES_PER_BLOCK);
        entries.forEach(writer::append);
        writer.endBlock();
        written.addAll(entries);
      }
    }
    sound = Files.readAllBytes(file);
  }

  @Test
  void readsTruncatedFileUpToLastCompleteBlock() throws IOException {
    List<Long> ends = endsOfBlocks();
    int start = firstBlock();
    for (int length = start; length < sound.length; length++) {
      Files.write(file, Arrays.copyOf(sound, length));
      try (TraceReader reader = TraceReader.open(file)) {
        int at = length;
        int whole = (int) ends.stream().filter(end -> end <= at).count();
        assertThat(Traces.readAll(reader)).as("length=%d", length).hasSize(whole * 10);
        assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.UNFINISHED);
        assertThat(reader.ending().atByte()).isLessThanOrEqualTo(length);
      }
    }
  }

  @Test
  void reportsFileTruncatedInHeader() throws IOException {
    int start = firstBlock();
    for (int length = 0; length < start; length++) {
      Files.write(file, Arrays.copyOf(sound, length));
      assertThatThrownBy(() -> TraceReader.open(file))
          .isInstanceOf(TraceException.class)
          .message()
          .startsWith("trace " + file + ": ")
          .doesNotContain("\n");
    }
  }

  @Test
  @Tag("slow")
  void detectsFlippedBitInAnyByte() throws IOException {
    Random random = new Random(3);
    for (int at = 0; at < sound.length; at++) {
      byte[] damaged = sound.clone();
      damaged[at] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, damaged);
      assertThat(isReadAsSound()).as("byte=%d", at).isFalse();
    }
  }

  @Test
  void locatesDamage() throws IOException {
    long secondBlock = endsOfBlocks().get(0);
    sound[(int) secondBlock + 60] ^= 4;
    Files.write(file, sound);
    try (TraceReader reader = TraceReader.open(file)) {
      TraceReader.Cursor cursor = reader.fromStart();
      for (int i = 0; i < ENTRIES_PER_BLOCK; i++) {
        cursor.next();
      }
      for (int attempt = 0; attempt < 2; attempt++) {
        assertThatThrownBy(cursor::hasNext)
            .isInstanceOf(TraceException.class)
            .hasMessageStartingWith(
                "trace " + file + ": damaged at byte " + secondBlock + ": expected CRC32C ")
            .hasMessageEndingWith("; the entries before it are valid");
      }
    }
  }

  @Test
  void treatsBytesAfterEndAsDamage() throws IOException {
    Files.write(file, Arrays.copyOf(sound, sound.length + 1));
    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(reader.ending().toString())
          .isEqualTo(
              "damaged at byte " + sound.length + ": expected the end of the file, found more");
      assertThat(Traces.readAll(reader)).hasSize(written.size());
    }
  }

  @Test
  void treatsShortFooterAsDamage() throws IOException {
    byte[] shorter = Arrays.copyOf(sound, sound.length - 1);
    shorter[shorter.length - Long.BYTES - Integer.BYTES]--; // the length of its body
    Files.write(file, withValidChecksums(shorter));
    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.DAMAGED);
      assertThat(Traces.readAll(reader)).hasSize(written.size());
    }
  }

  /** The hostile files have valid checksums, as an attacker would make them. */
  @Test
  void hostileFileYieldsEntriesOrOneLineError() {
    HostileInput.from(sound)
        .refusedWith(TraceException.class)
        .inputs(100)
        .feedTo(bytes -> {
          Files.write(file, withValidChecksums(bytes));
          try (TraceReader reader = TraceReader.open(file)) {
            for (TraceReader.Cursor all = reader.fromStart(); all.hasNext(); ) {
              all.next();
              assertThat(all.position()).isNotNull();
            }
            reader.fromCount(1000);
          }
        });
  }

  private static byte[] withValidChecksums(byte[] bytes) {
    ByteBuffer file = ByteBuffer.wrap(bytes);
    int at = TraceHeader.PREAMBLE_BYTES;
    while (at + TraceSection.HEADER_BYTES <= bytes.length) {
      TraceSection.Kind kind = TraceSection.Kind.ofCode(file.get(at));
      int length = file.getInt(at + 1);
      if (kind == null || length < 0 || length > bytes.length - at - TraceSection.HEADER_BYTES) {
        break;
      }
      TraceSection section =
          new TraceSection(kind, file.slice(at + TraceSection.HEADER_BYTES, length));
      file.putInt(at + 1 + Integer.BYTES, section.checksum());
      at += section.sizeInFile();
    }
    return bytes;
  }

  /** Whether the file reads as complete. Fails if any entry differs from what was written. */
  private boolean isReadAsSound() throws IOException {
    try (TraceReader reader = TraceReader.open(file)) {
      List<LogEntry> read = Traces.readAll(reader);
      assertThat(EntryCodec.pack(read)).isEqualTo(EntryCodec.pack(written.subList(0, read.size())));
      return read.size() == written.size() && reader.ending().kind() == TraceEnding.Kind.COMPLETE;
    } catch (TraceException refused) {
      return false;
    }
  }

  private int firstBlock() throws IOException {
    try (TraceReader reader = TraceReader.open(file)) {
      return (int) reader.blocks().get(0).offset();
    }
  }

  private List<Long> endsOfBlocks() throws IOException {
    try (TraceReader reader = TraceReader.open(file)) {
      List<Long> starts =
          new ArrayList<>(reader.blocks().stream().map(TraceBlock::offset).toList());
      starts.remove(0);
      starts.add(reader.ending().atByte() - FOOTER_BYTES - indexBytes());
      return starts;
    }
  }

  private static long indexBytes() {
    return TraceSection.HEADER_BYTES + (long) BLOCKS * TraceBlock.INDEX_ENTRY_BYTES;
  }
}
