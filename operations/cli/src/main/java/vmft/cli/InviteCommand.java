package vmft.cli;

import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.records.TimeSpan;
import vmft.run.Ports;
import vmft.tls.Hosts;
import vmft.tls.Invitations;
import vmft.tls.TlsSettings;

/** Makes a token for {@link EnrolCommand.Join}. */
@Command(
    name = "invite",
    description = "Print the command with which other computers join this cluster.")
final class InviteCommand extends Subcommand {
  static final String LIFE = "1h";

  @Option(
      names = "--for",
      paramLabel = "TIME",
      defaultValue = LIFE,
      description = "Let its token expire after this time (default ${DEFAULT-VALUE}).")
  private TimeSpan life;

  @Option(names = "--revoke", description = "End all tokens of this host instead.")
  private boolean revokes;

  @Override
  public Integer call() {
    if (life.duration().isZero() || (revokes && isGiven("--for"))) {
      throw VmftException.badInput(
          "--for needs a time above 0, and cannot be combined with --revoke");
    }
    HostStart service = HostStart.here();
    Hosts hosts = ThisHost.hosts(TlsSettings.betweenHosts(service.certs()));
    try {
      println(
          revokes
              ? "Revoked tokens of %s: %d."
                  .formatted(hosts.self(), new Invitations(service.certs()).revokeAll())
              : invitation(service, hosts, life));
      return ExitStatus.OK.code();
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  /** The shell's own {@code echo} passes the token on, because every user can read arguments. */
  static String invitation(HostStart service, Hosts hosts, TimeSpan life) throws IOException {
    return "Type this on each new host within %s. Keep it secret: it gives access to all machines.%n  echo %s | %s host join %s"
        .formatted(
            life,
            new Invitations(service.certs()).create(life.duration()).text(),
            service.command(),
            Ports.forInvitations(hosts));
  }
}
