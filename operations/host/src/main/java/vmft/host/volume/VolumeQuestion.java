package vmft.host.volume;

import java.io.IOException;
import java.util.Objects;
import vmft.control.ReplicaRequest;
import vmft.host.records.VolumeReport;
import vmft.json.Json;
import vmft.volume.CheckedImage;
import vmft.volume.CheckedSource;

/**
 * What one host asks about another one's copy of a volume. It goes to the replica that uses that
 * copy, or to {@code vmft host} if none does.
 *
 * @param at see {@link Kind}
 * @param key of the hash. A copy without checksums uses it for {@link Kind#SUMMARIES}, too
 * @param checksums for {@link Kind#DIFFERENCES}
 * @param join how far the asking backup has come; null if it is none
 * @param life and {@code copy} name the files for {@code vmft host}
 */
public record VolumeQuestion(
    Kind kind,
    long at,
    long key,
    byte[] checksums,
    VolumeReport.Join join,
    String life,
    String copy) {
  /** No answer is longer. */
  public static final int MAX_ANSWER_BYTES = 8 << 20;

  /** What is asked. */
  public enum Kind {
    /** See {@link vmft.volume.CopySource}; from the region {@code at} on. */
    SUMMARIES,

    /** Asks a {@link vmft.volume.CopySource} for its differences, from the block {@code at} on. */
    DIFFERENCES,

    /** One step of a scrub, from the region {@code at} on. The answer is {@link Scrubbed}. */
    VERIFY,

    /** Asks {@code vmft host} to verify the guest's files and the saved memory, in one step. */
    VERIFY_FILES,

    /** Asks {@code vmft host} what each of its copies has in the MiB at byte {@code at}. */
    BLOCKS
  }

  /** Takes a question to another host. */
  @FunctionalInterface
  public interface Asker {
    /**
     * @throws IOException with one line if there is no answer
     */
    byte[] ask(VolumeQuestion question) throws IOException;
  }

  public VolumeQuestion {
    Objects.requireNonNull(kind, "kind");
    checksums = Objects.requireNonNullElse(checksums, new byte[0]);
  }

  public static VolumeQuestion of(Kind kind, long at) {
    return new VolumeQuestion(kind, at, 0, null, null, null, null);
  }

  /** Returns this question for {@code vmft host}, which needs to know the life and the copy. */
  public VolumeQuestion about(String ofLife, String ofCopy) {
    return new VolumeQuestion(kind, at, key, checksums, join, ofLife, ofCopy);
  }

  public ReplicaRequest toRequest() {
    return new ReplicaRequest(ReplicaRequest.Kind.VOLUME, Json.line(this));
  }

  public static VolumeQuestion from(ReplicaRequest request) throws IOException {
    return Json.read(request.argument(), VolumeQuestion.class)
        .orElseThrow(() -> new IOException("expected a question about a volume"));
  }

  /** The region that it names. */
  public int region() {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(-1, at));
  }

  /** Answers the questions of a copy. */
  public byte[] answerFrom(CheckedImage image) throws IOException {
    return switch (kind) {
      case SUMMARIES -> new CheckedSource(image).summaries(region());
      case DIFFERENCES -> new CheckedSource(image).differences(key, at, checksums);
      case VERIFY, VERIFY_FILES, BLOCKS ->
          throw new IOException("expected a question of a copy, found " + kind);
    };
  }
}
