package vmft.console;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.console.ConsoleMessage.Answer;
import vmft.console.ConsoleMessage.Attach;
import vmft.console.ConsoleMessage.Input;
import vmft.console.ConsoleState.Phase;

/**
 * One user's session with a machine that may be live on any of several replicas.
 *
 * <p>Output may come from every replica; offsets ensure that each byte is shown once. Input goes to
 * the live replica. After a takeover the new replica reports how much input its machine knows, and
 * the session sends the rest again. A single user therefore loses no input and types nothing twice.
 * If several users type at the moment of a failure, some of their input may be lost or repeated.
 *
 * <p>Confined to one thread.
 */
public final class ConsoleSession {
  /** Input queued in the machine beyond which no more is sent. */
  private static final int WINDOW = 4096;

  /** Sent input kept for a takeover: more than the log channel ever has in flight. */
  private static final int MAX_SENT_BYTES = 64 << 10;

  private final Map<Integer, ConsoleState> states = new HashMap<>();
  private final Deque<byte[]> queued = new ArrayDeque<>();
  private final Deque<Input> sent = new ArrayDeque<>();
  private int sentBytes;
  private long typedBytes;
  private Integer live;
  private boolean awaitingAnswer;
  private boolean readOnly;
  private long shownEnd = Attach.EVERYTHING;
  private long missed;

  /** Leaves out the output before an offset. Precedes all other calls. */
  public void startAt(long offset) {
    shownEnd = offset;
  }

  /** The first message of a connection: asks for output not shown yet. */
  public Attach attach() {
    return new Attach(shownEnd);
  }

  /** Takes output from any replica and returns the part that has not been shown. */
  public byte[] onOutput(long offset, byte[] bytes) {
    if (shownEnd == Attach.EVERYTHING) {
      shownEnd = offset;
    }
    if (offset > shownEnd) {
      missed += offset - shownEnd;
      shownEnd = offset;
    }
    int known = (int) Math.min(bytes.length, shownEnd - offset);
    shownEnd += bytes.length - known;
    return Arrays.copyOfRange(bytes, known, bytes.length);
  }

  /** Output bytes, since the last call, that no replica had stored long enough. */
  public long takeMissed() {
    long taken = missed;
    missed = 0;
    return taken;
  }

  /** Discards the input if the machine does not take any from this user. */
  public void onTyped(byte[] bytes) {
    typedBytes += bytes.length;
    for (int from = 0; from < bytes.length && !readOnly; from += ConsoleMessage.MAX_INPUT) {
      int to = Math.min(bytes.length, from + ConsoleMessage.MAX_INPUT);
      queued.addLast(Arrays.copyOfRange(bytes, from, to));
    }
  }

  /**
   * Handles a replica's state. The replica that went live last wins: another live one is an old
   * primary that does not know yet that it was replaced.
   *
   * @return whether input now goes to this replica and did not before
   */
  public boolean onState(int replica, ConsoleState state) {
    ConsoleState before = states.put(replica, state);
    if (state.phase() == Phase.READ_ONLY) {
      readOnly = true;
      queued.clear();
    }
    boolean goesLive =
        state.phase() == Phase.LIVE && (before == null || before.phase() != Phase.LIVE);
    if (goesLive) {
      switchTo(replica);
    } else if (isLive(replica) && state.phase() != Phase.LIVE) {
      switchToAnyLive();
    }
    return goesLive;
  }

  public void onDisconnected(int replica) {
    states.remove(replica);
    if (isLive(replica)) {
      switchToAnyLive();
    }
  }

  private boolean isLive(int replica) {
    return live != null && live == replica;
  }

  private void switchToAnyLive() {
    live = null;
    states.entrySet().stream()
        .filter(entry -> entry.getValue().phase() == Phase.LIVE)
        .findFirst()
        .ifPresent(entry -> switchTo(entry.getKey()));
  }

  /** Queues again the sent input that this replica's machine does not know. */
  private void switchTo(int replica) {
    live = replica;
    awaitingAnswer = false;
    long knownEnd = states.get(replica).end();
    List<Input> before = List.copyOf(sent);
    sent.clear();
    sentBytes = 0;
    List<byte[]> unknown = new ArrayList<>();
    for (Input input : before) {
      byte[] bytes = input.bytes();
      int known = (int) Math.max(0, Math.min(bytes.length, knownEnd - input.position()));
      if (known > 0) {
        remember(new Input(input.position(), Arrays.copyOf(bytes, known)));
      }
      if (known < bytes.length) {
        unknown.add(Arrays.copyOfRange(bytes, known, bytes.length));
      }
    }
    Collections.reverse(unknown);
    unknown.forEach(queued::addFirst);
  }

  /** Handles the answer to the last {@link #nextInput}. */
  public void onAnswer(int replica, Answer answer) {
    if (!isLive(replica) || !awaitingAnswer) {
      return;
    }
    states.put(replica, answer.state());
    awaitingAnswer = false;
    if (!answer.accepted()) {
      Input refused = sent.removeLast();
      sentBytes -= refused.bytes().length;
      queued.addFirst(refused.bytes());
    }
  }

  /** Typed bytes that the machine is known to have accepted. Can decrease after a takeover. */
  public long accepted() {
    long waiting = awaitingAnswer ? sent.getLast().bytes().length : 0;
    for (byte[] bytes : queued) {
      waiting += bytes.length;
    }
    return typedBytes - waiting;
  }

  /** The replica that takes input. */
  public Optional<Integer> live() {
    return Optional.ofNullable(live);
  }

  /** The input to send to the {@linkplain #live live} replica now, if any. */
  public Optional<Input> nextInput() {
    if (live == null || awaitingAnswer || queued.isEmpty()) {
      return Optional.empty();
    }
    ConsoleState state = states.get(live);
    if (state.end() - state.taken() >= WINDOW) {
      return Optional.empty();
    }
    Input next = new Input(state.end(), queued.removeFirst());
    remember(next);
    awaitingAnswer = true;
    return Optional.of(next);
  }

  private void remember(Input input) {
    sent.addLast(input);
    sentBytes += input.bytes().length;
    while (sentBytes > MAX_SENT_BYTES) {
      sentBytes -= sent.removeFirst().bytes().length;
    }
  }

  /** Whether the machine takes no input from this user. */
  public boolean isReadOnly() {
    return readOnly;
  }

  /** Whether any replica reported that the machine is switched off. */
  public boolean isMachineOff() {
    return states.values().stream().anyMatch(state -> state.phase() == Phase.OFF);
  }

  /** Whether any replica is connected. */
  public boolean isConnected() {
    return !states.isEmpty();
  }
}
