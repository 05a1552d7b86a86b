package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import vmft.core.Term;
import vmft.nbd.Holder;
import vmft.nbd.client.ClientRequest;
import vmft.nbd.client.ClientRequest.Operation;
import vmft.nbd.wire.NbdError;
import vmft.sim.PlantedBug.DiskGuarantee;
import vmft.sim.SimStorage.BlockContent;

/**
 * The disk server, with the fence of the real one ({@link vmft.nbd.server.Export}). Opening the
 * disk makes the new holder its owner, shuts out every other connection, waits for the requests
 * these have started, and only then succeeds. The server can be killed, lose power and restart.
 *
 * <p>It executes requests concurrently and in any order. The blocks of one request take effect at
 * different times between its start and its end.
 */
final class SimDiskServer {
  private static final byte[] NO_DATA = {};

  /** Runs at the client when the answer to a request arrives. */
  interface Reply {
    void received(NbdError error, byte[] data);
  }

  record Request(SimDiskConnection from, ClientRequest asked, Reply reply) {
    int firstBlock() {
      return (int) (asked.offset() / BlockContent.BYTES);
    }

    int blocks() {
      return (int) (asked.length() / BlockContent.BYTES);
    }

    private void answer(NbdError error, byte[] data) {
      from.toClient(() -> reply.received(error, data));
    }
  }

  private final SimWorld world;
  private final SimRandom random;
  private final SimRandom ofConnections;
  private final SimRandom ofRequests;
  private final SimStorage storage = new SimStorage();
  private final boolean failsRequests;
  private final long usualDuration;

  /** All connections so far, including broken ones. */
  private final List<SimDiskConnection> connections = new ArrayList<>();

  /** Connections that have opened the disk, until they have ended. */
  private final List<SimDiskConnection> users = new ArrayList<>();

  /** Connections that want to open the disk. One is handled at a time. */
  private final Deque<SimDiskConnection> openings = new ArrayDeque<>();

  /** Waits for requests of connections that it has shut out; null for none. */
  private SimDiskConnection opening;

  /** Connections that a power failure has cut. */
  private final List<SimDiskConnection> vanished = new ArrayList<>();

  private Optional<Term> owner = Optional.empty();
  private int opened;

  /** Faults that keep the server down may overlap. */
  private int downFaults;

  private int restarts;

  /** Whether the owner has flushed since the last start, after repeating what had been lost. */
  private boolean flushed;

  SimDiskServer(SimWorld world, SimRandom random) {
    this.world = world;
    this.random = random;
    ofConnections = random.fork();
    failsRequests = random.chance(15) && !world.isQuiet();
    ofRequests = random.fork();
    usualDuration = ofRequests.between(MILLISECOND / 4, 6 * MILLISECOND);
    world.faults.onChange(this::pump);
  }

  SimStorage storage() {
    return storage;
  }

  boolean failsRequests() {
    return failsRequests;
  }

  /** A failed request cannot be repeated after a power failure, so no run combines the two. */
  boolean mayLosePower() {
    return !failsRequests;
  }

  // ---- connections and openings ----------------------------------------------------------------

  /**
   * @param holder for {@link #open}; empty for read-only access
   */
  SimDiskConnection connect(
      SimHost host, Optional<Holder> holder, SimDiskConnection.Client client) {
    SimDiskConnection connection =
        new SimDiskConnection(ofConnections.fork(), host, holder, client);
    connections.add(connection);
    return connection;
  }

  void breakConnections() {
    connections.forEach(SimDiskConnection::breakDown);
  }

  /** Delivers what was held back while a host was frozen or unreachable. */
  void pump() {
    List.copyOf(connections).forEach(SimDiskConnection::pump);
  }

  void open(SimDiskConnection connection) {
    if (isDown()) {
      connection.closeByServer("connection refused");
      return;
    }
    openings.addLast(connection);
    handleOpenings();
  }

  private void handleOpenings() {
    while (opening == null && !openings.isEmpty()) {
      SimDiskConnection next = openings.removeFirst();
      Optional<String> refusal = next.holder.flatMap(this::refusal);
      if (refusal.isPresent()) {
        world.log.add(next.role(), "is refused the disk:", refusal.get());
        next.toClient(() -> next.client.refused(refusal.get()));
      } else {
        grant(next);
      }
    }
  }

  private Optional<String> refusal(Holder holder) {
    boolean held = users.stream().anyMatch(it -> it.mayWrite() && it.isOpen());
    return world.bug.diskKeeps(DiskGuarantee.FENCE)
        ? holder.refusal(owner, held)
        : Optional.empty();
  }

  private void grant(SimDiskConnection next) {
    opening = next;
    next.number = ++opened;
    if (next.mayWrite()) {
      owner = next.holder.map(Holder::term);
      if (world.bug.diskKeeps(DiskGuarantee.FENCE)) {
        users.stream().filter(SimDiskConnection::mayWrite).forEach(user -> user.shutOut = true);
      }
    }
    answerOnceDrained();
  }

  private void answerOnceDrained() {
    boolean drained =
        users.stream().allMatch(user -> !user.shutOut || user.runningRequests == 0)
            || !world.bug.diskKeeps(DiskGuarantee.DRAIN);
    if (opening == null || !drained) {
      return;
    }
    SimDiskConnection answered = opening;
    opening = null;
    register(answered);
    answered.toClient(answered.client::opened);
    handleOpenings();
  }

  private void register(SimDiskConnection connection) {
    users.removeIf(SimDiskConnection::hasEnded);
    users.add(connection);
    world.log.add(connection.role(), "has the disk:", connection);
    if (connection.mayWrite()) {
      world.checkers.disk().opened(connection);
    }
  }

  /** Opens the disk before the machine powers on. */
  void openAtStart(SimDiskConnection connection) {
    owner = connection.holder.map(Holder::term);
    connection.number = ++opened;
    register(connection);
  }

  /**
   * Answers with the content of every block. Closes the connection if the server is down, or if the
   * owner may still have to repeat some writes.
   */
  void view(SimDiskConnection connection, Consumer<List<BlockContent>> answer) {
    if (isDown() || (!flushed && world.bug.diskKeeps(DiskGuarantee.COMPLETE_VIEW))) {
      connection.closeByServer("try again");
      return;
    }
    List<BlockContent> content =
        IntStream.range(0, SimStorage.BLOCKS).mapToObj(storage::read).toList();
    connection.toClient(() -> answer.accept(content));
  }

  // ---- requests --------------------------------------------------------------------------------

  void receive(Request request) {
    if (!isDown()) {
      world.bug.diskStep(request.from.role());
      long longest = random.chance(2) ? 5 * MILLISECOND : MILLISECOND / 4;
      runLater(random.between(MICROSECOND, longest), () -> start(request));
    }
  }

  private void start(Request request) {
    if (!request.from.isOpen()) {
      world.checkers.disk().refused(request.from);
      request.answer(NbdError.EPERM, NO_DATA);
      return;
    }
    request.from.runningRequests++;
    Operation operation = request.asked.operation();
    boolean fails = failsRequests && ofRequests.chance(3) && operation != Operation.FLUSH;
    switch (operation) {
      case READ -> read(request, fails);
      case FLUSH -> flush(request);
      default -> write(request, fails);
    }
  }

  private void read(Request request, boolean fails) {
    byte[] data = new byte[(int) request.asked.length()];
    ByteBuffer buffer = ByteBuffer.wrap(data);
    forEachBlock(
        request,
        fails,
        data,
        index ->
            storage
                .read(request.firstBlock() + index)
                .put(buffer.position(index * BlockContent.BYTES)));
  }

  private void flush(Request request) {
    List<Long> mark = storage.mark();
    runLater(
        duration(request),
        () -> {
          if (world.bug.diskKeeps(DiskGuarantee.FLUSH)) {
            storage.makeDurable(mark);
          }
          flushed |= request.from.mayWrite();
          end(request, false, NO_DATA);
        });
  }

  /** Writes, clears or discards blocks. A failing request changes only some of them. */
  private void write(Request request, boolean fails) {
    boolean ignored = request.asked.operation() == Operation.TRIM && ofRequests.chance(50);
    int firstChanged = fails ? ofRequests.below(request.blocks() + 1) : 0;
    forEachBlock(
        request,
        fails,
        NO_DATA,
        index -> {
          if (!ignored && index >= firstChanged) {
            int block = request.firstBlock() + index;
            BlockContent content = newContent(request.asked, index);
            world.checkers.disk().written(request.from, block, content);
            storage.write(block, content);
          }
        });
  }

  private static BlockContent newContent(ClientRequest asked, int index) {
    if (asked.operation() != Operation.WRITE) {
      return BlockContent.ZEROS;
    }
    int start = asked.sourceFrom() + index * BlockContent.BYTES;
    return BlockContent.get(ByteBuffer.wrap(asked.source(), start, BlockContent.BYTES));
  }

  private void forEachBlock(Request request, boolean fails, byte[] data, IntConsumer action) {
    long duration = duration(request);
    for (int i = 0; i < request.blocks(); i++) {
      int index = i;
      runLater(ofRequests.between(0, duration), () -> action.accept(index));
    }
    runLater(duration, () -> end(request, fails, data));
  }

  private long duration(Request request) {
    long longest = ofRequests.chance(3) ? 20 * MILLISECOND : usualDuration;
    boolean slow = world.faults.diskSlow(request.from.role());
    return ofRequests.between(20 * MICROSECOND, slow ? 300 * MILLISECOND : longest);
  }

  private void end(Request request, boolean fails, byte[] data) {
    world.bug.diskStep(request.from.role());
    request.from.runningRequests--;
    request.answer(fails ? NbdError.EIO : NbdError.OK, fails ? NO_DATA : data);
    answerOnceDrained();
  }

  /** Runs an action unless the server stops before. */
  private void runLater(long delay, Runnable action) {
    int started = restarts;
    world.time.after(
        delay,
        () -> {
          if (started == restarts && !isDown()) {
            action.run();
          }
        });
  }

  // ---- faults ----------------------------------------------------------------------------------

  private boolean isDown() {
    return downFaults > 0;
  }

  /** Ends the process: its connections close, and everything written stays. */
  void kill() {
    stop(connection -> connection.closeByServer("connection reset"));
  }

  /** Clients notice nothing, and writes that were not flushed may be lost. */
  void losePower() {
    stop(connection -> {
      connection.serverVanishes();
      vanished.add(connection);
    });
    storage.losePower(random);
    world.checkers.disk().powerFailed();
  }

  private void stop(Consumer<SimDiskConnection> ending) {
    downFaults++;
    restarts++;
    flushed = false;
    users.removeIf(SimDiskConnection::hasEnded);
    users.forEach(ending);
    openings.forEach(ending);
    if (opening != null) {
      ending.accept(opening);
    }
    users.clear();
    openings.clear();
    opening = null;
  }

  /** Restarts the server. It remembers the disk's owner. */
  void start() {
    downFaults--;
    if (!isDown()) {
      vanished.forEach(SimDiskConnection::serverForgets);
      vanished.clear();
    }
  }
}
