package vmft.demo.bank;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.demo.scenario.AnswerTimes;
import vmft.json.Json;

/** The transfers that clients requested, and what the bank answered. Thread-safe. */
public final class TransferHistory {
  private final List<Request> requests = new ArrayList<>();
  private final AnswerTimes answers = new AnswerTimes();

  /** A transfer between two accounts. */
  record Order(int from, int to, long amount) {}

  /**
   * A requested transfer. Times are monotonic nanoseconds.
   *
   * @param sequence grows with each request of a client
   * @param invokedNanos when it was first sent
   * @param answer null if the client gave up; the bank may have made the transfer or not
   */
  record Request(
      long client, long sequence, Order order, long invokedNanos, int retries, Answer answer) {
    /** Whether the bank confirmed the transfer. */
    boolean acknowledged() {
      return answer != null && answer.accepted();
    }
  }

  /**
   * The bank's answer.
   *
   * @param accepted false if the account had too little money
   * @param transfer its number in the journal; 0 unless accepted
   * @param balance of the paying account, afterwards
   */
  record Answer(long nanos, boolean accepted, long transfer, long balance) {}

  synchronized void record(Request request) {
    requests.add(request);
    if (request.acknowledged()) {
      answers.add(request.answer().nanos());
    }
  }

  synchronized List<Request> requests() {
    return List.copyOf(requests);
  }

  /** When transfers were acknowledged. */
  public AnswerTimes acknowledgements() {
    return answers;
  }

  /** Requests that no answer came for. */
  long unanswered() {
    return requests().stream().filter(request -> request.answer() == null).count();
  }

  /** Appends one line of JSON for each request to a file. */
  void appendTo(Path file) throws IOException {
    try (Writer out = Files.newBufferedWriter(file, CREATE, APPEND)) {
      for (Request request : requests()) {
        out.append(Json.line(request)).append('\n');
      }
    }
  }

  /**
   * Reads what {@link #appendTo} wrote.
   *
   * @throws IllegalArgumentException for anything else; the message is for the user
   */
  static TransferHistory read(BufferedReader in) throws IOException {
    TransferHistory history = new TransferHistory();
    int number = 0;
    for (String text = in.readLine(); text != null; text = in.readLine()) {
      number++;
      Optional<Request> request = Json.read(text, Request.class);
      if (request.isEmpty() || request.get().order() == null) {
        throw new IllegalArgumentException(
            "line %d: expected a transfer as JSON, found '%s'".formatted(number, text));
      }
      history.record(request.get());
    }
    return history;
  }
}
