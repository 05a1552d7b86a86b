package vmft.host.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.core.Version;
import vmft.json.Json;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.LinkProbe;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * Finds a host whose release is older than {@link Version#OLDEST_PEER}. It asks as {@code doctor}
 * does, because the records of such a host do not name its release.
 */
public final class PeerReleases {
  /** How long a dead host may delay the start of this one. */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  /** What release 1.0.0 says to a question of {@code doctor}. */
  private static final String UNKNOWN_QUESTION = "it belongs to another group";

  private PeerReleases() {}

  /** Returns one line that names such a host and the way up; empty if none has answered. Blocks. */
  public static Optional<String> refusal(Hosts hosts, TlsSettings tls) {
    if (hosts.localFolder().isPresent() || hosts.members().size() < 2) {
      return Optional.empty();
    }
    ArbiterGroup group = ArbiterGroup.of(hosts);
    try (LinkProbe probe = new LinkProbe(tls, PATIENCE)) {
      return Examination.atOnce(
              group.without(hosts.self()).members(), host -> release(probe, group, host))
          .entrySet()
          .stream()
          .flatMap(host ->
              host.getValue().filter(Version::isTooOld).stream()
                  .map(it -> Version.refusal("%s runs release %s".formatted(host.getKey(), it))))
          .findFirst();
    }
  }

  private static Optional<String> release(LinkProbe probe, ArbiterGroup group, Member host) {
    byte[] question = Json.line(new Examiner.Question(false, Set.of(), Map.of())).getBytes(UTF_8);
    try {
      return Json.read(new String(probe.examine(group, host, question), UTF_8), HostReport.class)
          .map(it -> Version.withoutCommit(it.version()));
    } catch (LinkProbe.Declined e) {
      return Optional.of("1.0.0").filter(_ -> e.getMessage().contains(UNKNOWN_QUESTION));
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
