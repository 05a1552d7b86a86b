package vmft.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongConsumer;
import vmft.core.Daemon;
import vmft.json.Json;
import vmft.mail.GuestCommand;
import vmft.mail.Mailbox;

/**
 * Answers commands of the same user on the same host. The socket is a file in the {@link
 * SocketFolder}, and nothing listens on the network. A command sends one line of JSON and gets one.
 */
public final class ControlSocket implements AutoCloseable {
  /**
   * Pause before each attempt to listen. Programs that end earlier need no control, and start
   * faster without.
   */
  private static final long PAUSE_MILLIS = 500;

  /** An answer may still be on its way when the machine ends. */
  private static final long CLOSE_SECONDS = 2;

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int MAX_ANSWER_BYTES = 1 << 17;
  private static final String SUFFIX = ".sock";

  /**
   * An answer that takes the place of a report: the guest's answer to mail in Base64, or why there
   * is none.
   */
  private record MailAnswer(String mail, String obstacle) {}

  private final Function<ReplicaRequest, ReplicaReport> replica;
  private final GuestCommand.Route guest;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final ExecutorService threads = Executors.newCachedThreadPool(Daemon.threads("control"));
  private ServerSocketChannel server;

  /**
   * @param replica answers requests, each on its own thread
   */
  public ControlSocket(Function<ReplicaRequest, ReplicaReport> replica, GuestCommand.Route guest) {
    this.replica = replica;
    this.guest = guest;
  }

  /** Starts to listen soon. A failure only means that commands do not find this replica. */
  public void start() {
    threads.execute(this::listen);
  }

  /** Listens again after a failure, such as a full disk, or when a cleaner deleted the file. */
  private void listen() {
    try {
      while (!closing.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
        serve();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns when no client can connect any more. */
  private void serve() {
    try {
      Path file = SocketFolder.newSocket("", SUFFIX);
      try (ServerSocketChannel listening = bind(file)) {
        threads.execute(() -> closeWhenDeleted(listening, file));
        while (listening.isOpen()) {
          SocketChannel command = listening.accept();
          threads.execute(() -> answer(command));
        }
      } finally {
        Files.deleteIfExists(file);
      }
    } catch (IOException | RejectedExecutionException e) {
      // closed, or this system has no such sockets
    }
  }

  /**
   * Binds the final name. systemd-tmpfiles spares a socket only under the name that it was bound
   * to.
   */
  private synchronized ServerSocketChannel bind(Path file) throws IOException {
    server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    if (closing.getCount() == 0) {
      server.close();
    }
    return server.bind(UnixDomainSocketAddress.of(file));
  }

  private void closeWhenDeleted(ServerSocketChannel listening, Path file) {
    try {
      while (Files.exists(file)) {
        if (closing.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
      listening.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void answer(SocketChannel command) {
    try (command;
        Scanner lines = new Scanner(command, UTF_8)) {
      String line = lines.hasNextLine() ? lines.nextLine() : "";
      Optional<Record> answer =
          ReplicaRequest.fromLine(line)
              .map(it ->
                  it.kind() == ReplicaRequest.Kind.MAIL ? deliver(it.mail()) : replica.apply(it));
      if (answer.isPresent()) {
        Channels.newOutputStream(command).write((Json.line(answer.get()) + "\n").getBytes(UTF_8));
      }
    } catch (IOException e) {
      // the command has ended
    }
  }

  private MailAnswer deliver(byte[] mail) {
    try {
      return new MailAnswer(Base64.getEncoder().encodeToString(guest.exchange(mail)), null);
    } catch (IOException e) {
      return new MailAnswer(null, e.getMessage());
    }
  }

  /** Lets answers that are under way arrive. */
  @Override
  public void close() {
    try {
      synchronized (this) {
        closing.countDown();
        if (server != null) {
          server.close();
        }
      }
      threads.shutdown();
      if (!threads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        threads.shutdownNow();
      }
    } catch (IOException e) {
      // the process ends anyway
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  // ---- commands --------------------------------------------------------------------------------

  /**
   * The sockets of this user's replicas, one for each. Some may be dead.
   *
   * @throws IOException with one line if their folder cannot be trusted
   */
  public static List<Path> sockets() throws IOException {
    return SocketFolder.sockets(SUFFIX);
  }

  /**
   * Finds all replicas of this user that answer.
   *
   * @param silent receives the process of each one that does not
   * @throws IOException as {@link #sockets()}
   */
  public static List<ReplicaReport> findReplicas(Duration patience, LongConsumer silent)
      throws IOException {
    List<ReplicaReport> reports = new ArrayList<>();
    for (Path socket : sockets()) {
      Optional<ReplicaReport> report = status(socket, patience);
      if (report.isPresent()) {
        reports.add(report.get());
      } else if (Files.exists(socket)) {
        silent.accept(Long.parseLong(socket.getFileName().toString().replaceFirst("-.*", "")));
      }
    }
    return reports;
  }

  /**
   * Asks the replica of one process, which may have started a moment ago.
   *
   * @throws IOException with one line if there is no answer
   */
  public static ReplicaReport ask(long process, ReplicaRequest request, Duration patience)
      throws IOException {
    return ask(process, request, ReplicaReport.class, patience);
  }

  /** See {@link Mailbox#exchange}. */
  public static byte[] mail(long process, byte[] request) throws IOException {
    MailAnswer answer =
        ask(
            process,
            ReplicaRequest.ofMail(request),
            MailAnswer.class,
            Mailbox.PATIENCE.plusSeconds(1));
    if (answer.mail == null) {
      throw new IOException(answer.obstacle);
    }
    return Base64.getDecoder().decode(answer.mail);
  }

  private static <T> T ask(long process, ReplicaRequest request, Class<T> type, Duration patience)
      throws IOException {
    long deadline = System.nanoTime() + patience.toNanos();
    while (System.nanoTime() < deadline) {
      for (Path socket : sockets()) {
        if (socket.getFileName().toString().startsWith(process + "-")) {
          return ask(socket, request, type, patience)
              .orElseThrow(() -> new IOException("process " + process + " does not answer"));
        }
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IOException("process " + process + " is not a replica");
  }

  /** Asks the replica behind a socket; returns empty if there is no answer in time. */
  public static Optional<ReplicaReport> status(Path socket, Duration patience) throws IOException {
    return ask(socket, ReplicaRequest.STATUS, ReplicaReport.class, patience);
  }

  private static <T> Optional<T> ask(
      Path socket, ReplicaRequest request, Class<T> type, Duration patience) throws IOException {
    Optional<SocketChannel> connection = SocketFolder.connect(socket);
    if (connection.isEmpty()) {
      return Optional.empty();
    }
    long deadline = System.nanoTime() + patience.toNanos();
    try (SocketChannel channel = connection.get();
        Selector selector = Selector.open()) {
      channel.write(ByteBuffer.wrap((request.toLine() + "\n").getBytes(UTF_8)));
      channel.register(selector, SelectionKey.OP_READ);
      ByteBuffer answer = ByteBuffer.allocate(MAX_ANSWER_BYTES);
      long left = patience.toNanos();
      while (left > 0 && channel.read(answer) >= 0) {
        selector.select(Math.max(1, TimeUnit.NANOSECONDS.toMillis(left)));
        selector.selectedKeys().clear();
        left = deadline - System.nanoTime();
      }
      String line = new String(answer.array(), 0, answer.position(), UTF_8);
      return Json.read(line, type);
    } catch (IOException e) {
      return Optional.empty(); // the process has just ended
    }
  }
}
