package vmft.cli;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import vmft.cli.relay.Fingerprint;
import vmft.cli.relay.Parcel;
import vmft.cli.relay.RelayClient;
import vmft.control.ThisHost;
import vmft.find.Machines;
import vmft.host.commands.ListedRoute;
import vmft.mail.GuestCommand;
import vmft.tls.TlsSettings;

/**
 * Lets this computer's host run a command; see {@link HostedCommands}. It loads neither picocli nor
 * TLS.
 */
final class RelayedCommand {
  /**
   * They change nothing, so they can run again if the host fails. For {@code exec}, the host only
   * finds the guest.
   */
  static final List<String> NAMES = List.of("status", "ps", "logs", "exec");

  /** The request that carries one exchange with a guest. The name of a route follows. */
  static final String MAIL = "mail";

  private RelayedCommand() {}

  /** Returns the exit code; empty if this process has to run the command itself. */
  static OptionalInt run(String[] args) throws InterruptedException {
    if (args.length == 0 || !NAMES.contains(args[0]) || System.getenv("VMFT_DEBUG") != null) {
      return OptionalInt.empty();
    }
    try {
      RelayClient host = new RelayClient(Fingerprint.ofProcess());
      Optional<Parcel> answer = host.ask(new Parcel(List.of(args), new byte[0]));
      return answer.isEmpty()
          ? OptionalInt.empty()
          : OptionalInt.of(finish(Result.of(answer.get()), host));
    } catch (IOException e) {
      return OptionalInt.empty(); // this system has no fingerprint
    }
  }

  /**
   * What a command has done at the host.
   *
   * @param exec empty, or the name of a route, that of its machine, and the guest's request
   */
  record Result(int code, byte[] out, String err, List<String> exec) {
    static Result of(Parcel parcel) {
      List<String> words = parcel.words();
      return new Result(
          Integer.parseInt(words.get(0)),
          parcel.data(),
          words.get(1),
          words.subList(2, words.size()));
    }

    Parcel toParcel() {
      return new Parcel(
          Stream.concat(Stream.of(Integer.toString(code), err), exec.stream()).toList(), out);
    }
  }

  private static int finish(Result result, RelayClient host) throws InterruptedException {
    System.out.writeBytes(result.out);
    System.out.flush();
    System.err.print(result.err);
    if (result.exec.isEmpty()) {
      return result.code;
    }
    String machine = result.exec.get(1);
    return ExecCommand.run(
        machine,
        new Route(host, result.exec.get(0), machine),
        result.exec.subList(2, result.exec.size()));
  }

  /**
   * Leads through the host until that fails once. So a command outlasts a restart of the service.
   */
  private static final class Route implements GuestCommand.Route {
    private final RelayClient host;
    private final String name;
    private final String machine;

    /**
     * The direct route to the guest, or null while the host serves. Its connections end with the
     * process.
     */
    private volatile GuestCommand.Route direct;

    Route(RelayClient host, String name, String machine) {
      this.host = host;
      this.name = name;
      this.machine = machine;
    }

    @Override
    public byte[] exchange(byte[] request) throws IOException {
      Optional<Parcel> answer =
          direct == null ? host.ask(new Parcel(List.of(MAIL, name), request)) : Optional.empty();
      return answer.isPresent() ? answer.get().data() : direct().exchange(request);
    }

    private synchronized GuestCommand.Route direct() {
      if (direct == null) {
        Machines machines = new TlsOptions().machines(note -> {});
        TlsSettings tls = machines.folder(machine).map(machines.tlsOf()).orElse(machines.tls());
        direct = new ListedRoute(ListedHosts.open(ThisHost.hosts(tls), tls), machine);
      }
      return direct;
    }
  }
}
