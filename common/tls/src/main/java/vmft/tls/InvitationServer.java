package vmft.tls;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLSocket;
import vmft.core.Daemon;
import vmft.core.Program;
import vmft.tls.Hosts.Host;

/**
 * Gives the list of hosts and the authority's key to a new host that shows a valid token; see
 * {@link Enrolment}. It listens only while such a token exists. Inside TLS, each text has its
 * length in two bytes:
 *
 * <pre>
 * request:  secret | name | address
 * answer:   why not, or an empty text | list of hosts | authority's file in Base64 | seconds since 1970
 * </pre>
 */
public final class InvitationServer implements AutoCloseable {
  static final String INVALID =
      Program.named(
          "the token is wrong, revoked or expired; for a new one, type on a host: ./vmft host invite");

  private static final long CHECK_SECONDS = 2;

  /** Keeps a name for one new host, whichever hosts the others ask. */
  @FunctionalInterface
  public interface Reservations {
    /** Duration of a reservation. A join has ended by then. */
    Duration LEASE = Duration.ofMinutes(3);

    /** Returns the address of another host that has reserved the name; empty if none has. */
    Optional<String> reserve(Host host);
  }

  private final Invitations invitations;
  private final Reservations reservations;
  private final InetSocketAddress address;
  private final Consumer<String> notes;
  private final Newcomers newcomers = new Newcomers(Newcomers.TIMEOUT);
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Daemon.threads("invitations"));

  /** The listening socket, or null while there is no token. */
  private ServerSocket listener;

  private String lastFault = "";

  public InvitationServer(
      Invitations invitations,
      Reservations reservations,
      InetSocketAddress address,
      Consumer<String> notes) {
    this.reservations = reservations;
    this.invitations = invitations;
    this.address = address;
    this.notes = notes;
    var _ = timer.scheduleWithFixedDelay(this::check, 0, CHECK_SECONDS, TimeUnit.SECONDS);
  }

  private synchronized void check() {
    try {
      if (timer.isShutdown() || !invitations.exist()) {
        stopListening();
      } else if (listener == null || listener.isClosed()) {
        TlsContext tls =
            new TlsContext(false, TlsSettings.everywhere(invitations.certs()).keys(), null);
        ServerSocket socket = new ServerSocket();
        listener = socket;
        socket.setReuseAddress(true);
        socket.bind(address);
        Daemon.start("invitations-listener", () -> accept(socket, tls));
      }
    } catch (IOException | GeneralSecurityException | TlsException e) {
      stopListening();
      String fault =
          "WARNING: no host can join at %s: %s".formatted(Sockets.format(address), e.getMessage());
      if (!fault.equals(lastFault)) {
        notes.accept(fault);
      }
      lastFault = fault;
    }
  }

  private void accept(ServerSocket socket, TlsContext tls) {
    try (socket) {
      while (true) {
        Socket client = socket.accept();
        Runnable close = () -> closeQuietly(client);
        InetSocketAddress from = (InetSocketAddress) client.getRemoteSocketAddress();
        newcomers.add(from, close);
        Daemon.start(
            "invitation",
            () -> {
              serve(client, tls);
              newcomers.forget(from, close);
            });
      }
    } catch (IOException e) {
      // closed; otherwise the next check listens again
    }
  }

  private void serve(Socket client, TlsContext tls) {
    try (client;
        SSLSocket stream =
            (SSLSocket) tls.context().getSocketFactory().createSocket(client, null, true)) {
      stream.setSSLParameters(tls.parameters());
      DataInputStream in = new DataInputStream(stream.getInputStream());
      DataOutputStream out = new DataOutputStream(stream.getOutputStream());
      String secret = in.readUTF();
      Host host = new Host(in.readUTF(), in.readUTF());
      for (String text :
          invitations.admit(secret) ? answer(host, client.getInetAddress()) : List.of(INVALID)) {
        out.writeUTF(text);
      }
    } catch (IOException | IllegalArgumentException e) {
      // a stranger, or a client that reports the failure itself
    }
  }

  /** A member may return under its name and address, for example with a new disk. */
  private List<String> answer(Host host, InetAddress source) throws IOException {
    Hosts hosts =
        Hosts.read(invitations.certs()).orElseThrow(() -> new IOException("no list of hosts"));
    List<Host> members = new ArrayList<>(hosts.members());
    boolean returns = members.removeIf(it -> it.equals(host) && !it.name().equals(hosts.self()));
    for (Host member : members) {
      if (member.name().equals(host.name()) || member.address().equals(host.address())) {
        return List.of(
            Program.named(
                    "the hosts already have %s at %s; choose another --name or --address, or, if that host is gone, type on another: ./vmft host remove %1$s")
                .formatted(member.name(), member.address()));
      }
    }
    Optional<String> fault = faultOfAddress(host, source);
    if (fault.isPresent()) {
      return List.of(fault.get() + "; leave out --address, or name one that all hosts reach");
    }
    Optional<String> namesake = returns ? Optional.empty() : reservations.reserve(host);
    if (namesake.isPresent()) {
      return List.of(
          "another host is joining as %s, at %s; choose another --name, or, if that join has failed, repeat this command in %d minutes"
              .formatted(host.name(), namesake.get(), Reservations.LEASE.toMinutes()));
    }
    members.add(host);
    byte[] authority = Files.readAllBytes(CertificateAuthority.keyIn(invitations.certs()));
    notes.accept(
        "%s has shown a token from %s, and gets the keys of the cluster."
            .formatted(host.name(), source.getHostAddress()));
    return List.of(
        "",
        hosts.with(host.name(), members).format(),
        Base64.getEncoder().encodeToString(authority),
        Long.toString(invitations.clock().instant().getEpochSecond()));
  }

  /** Judged here, because a name can mean something else on the new host. */
  static Optional<String> faultOfAddress(Host host, InetAddress source) {
    try {
      InetAddress named = InetAddress.getByName(host.host());
      return named.isAnyLocalAddress() || (named.isLoopbackAddress() && !source.isLoopbackAddress())
          ? Optional.of("other hosts cannot reach this computer at " + host.host())
          : Optional.empty();
    } catch (UnknownHostException e) {
      return Optional.of("the inviting host cannot resolve the name " + host.host());
    }
  }

  private void stopListening() {
    if (listener != null) {
      closeQuietly(listener);
      listener = null;
    }
  }

  private static void closeQuietly(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // It is closed anyway.
    }
  }

  @Override
  public synchronized void close() {
    timer.shutdownNow();
    stopListening();
  }
}
