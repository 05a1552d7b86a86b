package vmft.check;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;
import vmft.check.Operation.Answer;
import vmft.check.Operation.Request;

/**
 * Stores a history as JSON, one object per line: a format line, then one line per operation. Times
 * are nanoseconds. Numbers of 64 bits are hexadecimal strings, because many JSON parsers round
 * numbers above 2⁵³.
 */
public final class HistoryFile {
  private static final Format FORMAT = new Format("vmft-history", 1);
  private static final ObjectMapper JSON =
      JsonMapper.builderWithJackson2Defaults()
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  private record Format(String format, int version) {
    @Override
    public String toString() {
      return format + " version " + version;
    }
  }

  /** The last four fields are missing if the operation was not answered. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @JsonPropertyOrder({"client", "sequence", "op", "key", "value", "expected", "invoked", "retries"})
  private record Line(
      String client,
      long sequence,
      Request.Kind op,
      String key,
      String value,
      String expected,
      long invoked,
      int retries,
      Long answered,
      Answer.Status status,
      String result,
      String previous) {

    static Line of(Operation operation) {
      Request request = operation.request();
      Optional<Answer> answer = operation.answer();
      return new Line(
          Long.toHexString(operation.client()),
          operation.sequence(),
          request.kind(),
          Long.toHexString(request.key()),
          Long.toHexString(request.value()),
          Long.toHexString(request.expected()),
          operation.invokedNanos(),
          operation.retries(),
          answer.map(Answer::answeredNanos).orElse(null),
          answer.map(Answer::status).orElse(null),
          answer.map(it -> Long.toHexString(it.value())).orElse(null),
          answer.map(it -> Long.toHexString(it.previous())).orElse(null));
    }

    Operation toOperation() {
      if (retries < 0) {
        throw new IllegalArgumentException("expected retries >= 0, found " + retries);
      }
      Request request =
          new Request(
              required("op", op),
              bits("key", key),
              bits("value", value),
              bits("expected", expected));
      Optional<Answer> answer =
          answered == null
              ? Optional.empty()
              : Optional.of(
                  new Answer(
                      answered,
                      required("status", status),
                      bits("result", result),
                      bits("previous", previous)));
      return new Operation(bits("client", client), sequence, request, invoked, answer, retries);
    }
  }

  private HistoryFile() {}

  public static void write(History history, Appendable out) throws IOException {
    writeLine(FORMAT, out);
    for (Operation operation : history.operations()) {
      writeLine(Line.of(operation), out);
    }
  }

  private static void writeLine(Object line, Appendable out) throws IOException {
    out.append(JSON.writeValueAsString(line)).append(System.lineSeparator());
  }

  /**
   * @throws IllegalArgumentException if the text is not a history; the message is one line
   */
  public static History read(BufferedReader in) throws IOException {
    History history = new History();
    int number = 0;
    try {
      for (String text = in.readLine(); text != null; text = in.readLine()) {
        number++;
        if (number == 1) {
          checkFormat(text);
        } else {
          history.record(parse(text, Line.class).toOperation());
        }
      }
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("history: expected UTF-8 text, found binary data", e);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("history, line " + number + ": " + e.getMessage(), e);
    }
    if (number == 0) {
      throw new IllegalArgumentException("history: expected a format line, found an empty file");
    }
    return history;
  }

  private static void checkFormat(String text) {
    Format found = parse(text, Format.class);
    if (!found.equals(FORMAT)) {
      throw new IllegalArgumentException("expected " + FORMAT + ", found " + found);
    }
  }

  private static <T> T parse(String text, Class<T> type) {
    try {
      return required("JSON object", JSON.readValue(text, type));
    } catch (JacksonException e) {
      String reason = e.getOriginalMessage().lines().findFirst().orElse("not JSON");
      throw new IllegalArgumentException(reason, e);
    }
  }

  private static long bits(String name, String text) {
    try {
      return Long.parseUnsignedLong(required(name, text), 16);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "expected 64 bits in hexadecimal in \"%s\", found '%s'".formatted(name, text), e);
    }
  }

  private static <T> T required(String name, T value) {
    if (value == null) {
      throw new IllegalArgumentException("\"" + name + "\" is missing");
    }
    return value;
  }
}
