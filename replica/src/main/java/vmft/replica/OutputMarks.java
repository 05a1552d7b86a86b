package vmft.replica;

import vmft.log.LogPosition;
import vmft.log.Mark;
import vmft.log.MarkSink;
import vmft.replay.Output;

/** Marks the way of outputs in a replica's trace. Progress that concerns no output is left out. */
final class OutputMarks {
  private final MarkSink marks;
  private LogPosition lastOutputEnd = LogPosition.START;
  private LogPosition acknowledgedEnd = LogPosition.START;
  private LogPosition releasedEnd = LogPosition.START;

  OutputMarks(MarkSink marks) {
    this.marks = marks;
  }

  /** A backup acknowledges an output's entry before its own guest produces the output. */
  void onLogged(LogPosition outputEnd) {
    lastOutputEnd = outputEnd.isAtLeast(lastOutputEnd) ? outputEnd : lastOutputEnd;
  }

  void onProduced(Output output, LogPosition entry, LogPosition logEnd) {
    onLogged(entry.plus(1));
    marks.mark(Mark.Kind.PRODUCED, logEnd.value() - entry.value() - 1, 0, output.data());
  }

  void onAcknowledged(LogPosition end, LogPosition logEnd) {
    acknowledgedEnd = advance(Mark.Kind.ACKNOWLEDGED, acknowledgedEnd, end, logEnd);
  }

  void onReleased(LogPosition end, LogPosition logEnd) {
    releasedEnd = advance(Mark.Kind.RELEASED, releasedEnd, end, logEnd);
  }

  private LogPosition advance(
      Mark.Kind kind, LogPosition marked, LogPosition end, LogPosition logEnd) {
    if (marked.isAtLeast(end)) {
      return marked;
    }
    if (!marked.isAtLeast(lastOutputEnd)) {
      marks.mark(kind, logEnd.value() - end.value(), 0, Mark.NO_DATA);
    }
    return end;
  }
}
