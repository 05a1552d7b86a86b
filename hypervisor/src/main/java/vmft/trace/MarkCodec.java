package vmft.trace;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import vmft.log.MalformedDataException;
import vmft.log.Mark;

/**
 * A section with marks: their packed size (4 bytes), then the packed marks, compressed with zstd. A
 * packed mark consists of varints as in Protocol Buffers:
 *
 * <pre>
 *   kind | position | count | ticks | length of the data | data
 * </pre>
 *
 * Position, count and ticks are signed differences to the section's previous mark of that kind.
 * Readers skip unknown kinds.
 */
final class MarkCodec {
  static final int MAX_MARKS = 4096;

  private static final int MAX_PACKED_BYTES = MAX_MARKS * (1 + 3 * 10 + 2 + Mark.MAX_DATA_BYTES);

  /** Incompressible data grows by less than a tenth. */
  static final int MAX_BODY_BYTES = MAX_PACKED_BYTES * 11 / 10;

  private static final Mark.Kind[] KINDS = Mark.Kind.values();
  private static final Mark ZERO = Mark.clock(0, 0, 0);

  private MarkCodec() {}

  static TraceSection toSection(List<Mark> marks) {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(packed);
    Mark[] previous = new Mark[KINDS.length];
    try {
      for (Mark mark : marks) {
        int kind = mark.kind().ordinal();
        Mark base = previous[kind] == null ? ZERO : previous[kind];
        out.writeUInt32NoTag(kind);
        out.writeSInt64NoTag(mark.position() - base.position());
        out.writeSInt64NoTag(mark.count() - base.count());
        out.writeSInt64NoTag(mark.ticks() - base.ticks());
        out.writeByteArrayNoTag(mark.data());
        previous[kind] = mark;
      }
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e); // it writes to memory
    }
    byte[] compressed = Zstd.compress(packed.toByteArray());
    ByteBuffer body = ByteBuffer.allocate(Integer.BYTES + compressed.length);
    return new TraceSection(
        TraceSection.Kind.MARKS, body.putInt(packed.size()).put(compressed).flip());
  }

  static List<Mark> fromSection(TraceSection section) throws MalformedDataException {
    try {
      ByteBuffer body = section.body().duplicate();
      int packedSize = body.getInt();
      if (packedSize < 0 || packedSize > MAX_PACKED_BYTES) {
        throw new MalformedDataException(
            "expected at most " + MAX_PACKED_BYTES + " bytes of marks, found " + packedSize);
      }
      byte[] compressed = new byte[body.remaining()];
      body.get(compressed);
      return unpack(CodedInputStream.newInstance(Zstd.decompress(compressed, packedSize)));
    } catch (BufferUnderflowException | ZstdException | IOException e) {
      throw new MalformedDataException("marks cannot be unpacked");
    }
  }

  private static List<Mark> unpack(CodedInputStream in) throws IOException, MalformedDataException {
    List<Mark> marks = new ArrayList<>();
    Mark[] previous = new Mark[KINDS.length];
    while (!in.isAtEnd()) {
      int kind = in.readUInt32();
      boolean known = kind >= 0 && kind < KINDS.length;
      Mark base = known && previous[kind] != null ? previous[kind] : ZERO;
      long position = base.position() + in.readSInt64();
      long count = base.count() + in.readSInt64();
      long ticks = base.ticks() + in.readSInt64();
      byte[] data = in.readByteArray();
      if (known) {
        if ((position | count | ticks) < 0 || data.length > Mark.MAX_DATA_BYTES) {
          throw new MalformedDataException("a mark has a negative number or too much data");
        }
        previous[kind] = new Mark(KINDS[kind], position, count, ticks, data);
        marks.add(previous[kind]);
      }
    }
    return marks;
  }
}
