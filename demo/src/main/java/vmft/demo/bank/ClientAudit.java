package vmft.demo.bank;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.demo.bank.JournalBlock.Transfer;
import vmft.demo.bank.TransferHistory.Answer;
import vmft.demo.bank.TransferHistory.Order;
import vmft.demo.bank.TransferHistory.Request;

/** Compares the journal with what clients requested and were told. */
final class ClientAudit {
  private final Map<Key, Transfer> made = new HashMap<>();
  private final List<String> findings = new ArrayList<>();

  /** Identifies a request. */
  private record Key(long client, long sequence) {
    static Key of(Request request) {
      return new Key(request.client(), request.sequence());
    }
  }

  private ClientAudit() {}

  /**
   * Returns what differs, one line each.
   *
   * @param transfers in the order of the journal
   */
  static List<String> compare(List<Transfer> transfers, List<Request> requests) {
    ClientAudit audit = new ClientAudit();
    transfers.forEach(audit::add);
    audit.checkRequested(requests);
    requests.forEach(audit::checkAnswer);
    audit.checkOrder(requests);
    return audit.findings;
  }

  private void add(Transfer transfer) {
    if (transfer.isOwn()) {
      if (transfer.request() != transfer.number()) {
        findings.add(transfer + ": expected its own number as its request");
      }
    } else if (made.put(new Key(transfer.client(), transfer.request()), transfer) != null) {
      findings.add(transfer + ": the same request was executed before");
    }
  }

  private void checkRequested(List<Request> requests) {
    Map<Key, Order> requested = new HashMap<>();
    requests.forEach(request -> requested.put(Key.of(request), request.order()));
    made.forEach((key, transfer) -> {
      Order order = requested.get(key);
      if (order == null) {
        findings.add(transfer + ": no client requested it");
      } else if (!order.equals(new Order(transfer.from(), transfer.to(), transfer.amount()))) {
        findings.add(transfer + ": the client requested " + order);
      }
    });
  }

  private void checkAnswer(Request request) {
    Answer answer = request.answer();
    if (answer == null) {
      return; // The bank may have executed it or not.
    }
    Transfer transfer = made.get(Key.of(request));
    if (!answer.accepted()) {
      if (transfer != null) {
        findings.add(transfer + ": the client was told that it was refused");
      }
    } else if (transfer == null) {
      findings.add(
          "client %x request %d: acknowledged as transfer %d, but missing in the journal"
              .formatted(request.client(), request.sequence(), answer.transfer()));
    } else if (transfer.number() != answer.transfer()
        || transfer.fromBalance() != answer.balance()) {
      findings.add(
          "%s: the client was told transfer %d and balance %d, the journal has %d and %d"
              .formatted(
                  transfer,
                  answer.transfer(),
                  answer.balance(),
                  transfer.number(),
                  transfer.fromBalance()));
    }
  }

  /** A transfer acknowledged before another one was requested must precede it in the journal. */
  private void checkOrder(List<Request> requests) {
    List<Request> byStart = acknowledged(requests, Comparator.comparingLong(Request::invokedNanos));
    List<Request> byEnd =
        acknowledged(requests, Comparator.comparingLong(request -> request.answer().nanos()));
    long highest = 0;
    int ended = 0;
    for (Request request : byStart) {
      while (ended < byEnd.size() && byEnd.get(ended).answer().nanos() < request.invokedNanos()) {
        highest = Math.max(highest, byEnd.get(ended).answer().transfer());
        ended++;
      }
      if (request.answer().transfer() < highest) {
        findings.add(
            "client %x request %d: executed as transfer %d, but requested after %d was acknowledged"
                .formatted(
                    request.client(), request.sequence(), request.answer().transfer(), highest));
      }
    }
  }

  private static List<Request> acknowledged(List<Request> requests, Comparator<Request> order) {
    return requests.stream().filter(Request::acknowledged).sorted(order).toList();
  }
}
