package vmft.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.tls.Hosts.Host;

@Timeout(120)
@Tag("slow")
class EnrolmentTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Host B = new Host("b", "10.0.0.2");

  @TempDir private static Path first;
  @TempDir private Path home;

  private volatile Instant now = Instant.now();
  private final Invitations invitations = new Invitations(first.resolve("certs"), () -> now);
  private final InetSocketAddress address =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
  private InvitationServer server;
  private Token token;
  private volatile Optional<String> namesake = Optional.empty();

  @BeforeAll
  static void found() throws IOException {
    new Enrolment(first.resolve("certs"), new Host("a", "10.0.0.1")).found();
  }

  @BeforeEach
  void invite() throws IOException {
    invitations.revokeAll();
    token = invitations.create(HOUR);
    server = new InvitationServer(invitations, host -> namesake, address, line -> {});
  }

  @AfterEach
  void close() {
    server.close();
  }

  private void assertRefused(Host host, String text, String reason) {
    assertThatThrownBy(
            () -> new Enrolment(home.resolve("certs"), host).join(address, Token.parse(text)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(reason)
        .hasMessageNotContaining("\n")
        .hasMessageNotContaining(token.secret());
    assertThat(home).isEmptyDirectory();
  }

  @Test
  void newHostIsTrustedWithAKeyOfItsOwn() throws Exception {
    Path certs = home.resolve("certs");
    new Enrolment(certs, B).join(address, Token.parse(token.text()));

    Hosts hosts = Hosts.read(certs).orElseThrow();
    assertThat(hosts.self()).isEqualTo("b");
    assertThat(hosts).hasToString("a, b");
    assertThat(hosts.machine("db"))
        .isEqualTo(Hosts.read(invitations.certs()).orElseThrow().machine("db"));
    TlsSettings.everywhere(invitations.certs())
        .trust()
        .checkClientTrusted(
            TlsSettings.everywhere(certs).credentials().chain().toArray(X509Certificate[]::new),
            "EC");
    assertThat(Files.mismatch(certs.resolve("key.pem"), invitations.certs().resolve("key.pem")))
        .isNotNegative();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(certs)))
        .isEqualTo("rwx------");
    assertThat(home.toFile().list()).containsExactly("certs");
  }

  @Test
  void wrongClockIsNamedAndLeavesNothingBehind() throws IOException {
    for (Duration skew : List.of(Duration.ofDays(7), Duration.ofDays(-7))) {
      Enrolment enrolment = new Enrolment(home.resolve("certs"), B, () -> now.plus(skew));
      assertThatThrownBy(() -> enrolment.join(address, token))
          .hasMessageContainingAll("this computer's clock says", "set the wrong clock");
      assertThat(home).isEmptyDirectory();
    }
  }

  @Test
  void certificateThatTheClockRejectsIsNamed() throws IOException {
    new Enrolment(invitations.certs(), B).requireValidCertificate();
    Enrolment late = new Enrolment(invitations.certs(), B, () -> now.plus(Duration.ofDays(9000)));
    assertThatThrownBy(late::requireValidCertificate).hasMessageContaining("set the clock");
  }

  @Test
  void reservedNameIsRefused() {
    namesake = Optional.of("10.0.0.3");
    assertRefused(B, token.text(), "joining as b, at 10.0.0.3; choose another --name");
  }

  @Test
  void onlyAHostThatHasNeverVotedJoinsAgainUnderAnotherName() throws Exception {
    Path certs = home.resolve("certs");
    new Enrolment(certs, B, () -> now.plus(HOUR.multipliedBy(12))).join(address, token);
    new Enrolment(certs, new Host("c", B.address())).join(address, token);
    assertThat(Hosts.read(certs).orElseThrow()).hasToString("a, c");
    assertThat(home.toFile().list()).containsExactly("certs");

    Enrolment.complete(certs);
    assertThatThrownBy(() -> new Enrolment(certs, B).join(address, token))
        .hasMessageContaining("cannot create");
    assertThat(Hosts.read(certs).orElseThrow().self()).isEqualTo("c");
  }

  @Test
  void wrongSecretIsRefused() {
    assertRefused(
        B,
        new Token("0".repeat(Token.DIGITS), token.pin(), token.end()).text(),
        "the token is wrong");
  }

  @Test
  void hostWithAnotherCertificateIsNotTrusted() {
    assertRefused(
        B,
        new Token(token.secret(), "0".repeat(Token.DIGITS), token.end()).text(),
        "is not the host that has made this token");
  }

  @Test
  void alteredTokenIsRefused() {
    String text =
        new Token("1".repeat(Token.DIGITS), "2".repeat(Token.DIGITS), Instant.EPOCH).text();
    for (String altered : List.of("0" + text.substring(1), text.substring(1), text + "0", "")) {
      assertRefused(B, altered, "incomplete or altered");
    }
  }

  @Test
  void expiredTokenIsRefusedWhateverEndItNames() throws IOException {
    Instant later = invitations.create(HOUR.multipliedBy(2)).end();
    now = now.plus(HOUR);
    assertRefused(B, new Token(token.secret(), token.pin(), later).text(), "expired");
  }

  @Test
  void revokedTokenIsRefused() throws IOException {
    assertThat(invitations.revokeAll()).isEqualTo(1);
    assertRefused(B, token.text(), "revoked");
  }

  @Test
  void addressThatNoOtherHostReachesIsRefused() throws IOException {
    assertRefused(new Host("b", "0.0.0.0"), token.text(), "cannot reach this computer at 0.0.0.0");

    Host local = new Host("b", "127.0.0.1");
    assertThat(InvitationServer.faultOfAddress(local, InetAddress.getByName(B.host()))).isPresent();
    assertThat(InvitationServer.faultOfAddress(local, InetAddress.getLoopbackAddress())).isEmpty();
  }

  @Test
  void nameAndAddressOfAMemberAreRefused() {
    for (Host host :
        List.of(new Host("a", B.address()), new Host("b", "10.0.0.1"), new Host("a", "10.0.0.1"))) {
      assertRefused(host, token.text(), "the hosts already have a at 10.0.0.1");
    }
  }
}
