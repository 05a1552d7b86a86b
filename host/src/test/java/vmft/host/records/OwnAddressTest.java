package vmft.host.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.ConnectionPromise;
import vmft.host.decisions.UpRequest;
import vmft.net.address.IpAddress;

class OwnAddressTest {
  private static final Map<Setting, String> OWN = given("192.0.2.50", "192.0.2.1");
  private static final List<IpAddress> WANTED = Situation.blueprint(OWN).addresses();
  private static final Map<Setting, String> BRIDGED =
      Map.of(Setting.BRIDGE, "br0", Setting.ADDRESS, "192.0.2.50/24");

  private static Map<Setting, String> given(String address, String nameServer) {
    return Map.of(Setting.ADDRESS, address, Setting.LAN, "192.0.2.50/24;;" + nameServer + ";1500");
  }

  private static UpRequest request(Map<Setting, String> given) {
    return new UpRequest(given, Optional.empty(), true, true, false, Set.of(), false);
  }

  private static Blueprint changed(Map<Setting, String> old, Map<Setting, String> given) {
    return request(given).applyTo(Situation.blueprint(old), false);
  }

  @Test
  void addressBelongsToOneMachine() {
    Fleet fleet = Situation.protectedWith(BRIDGED).fleet();

    assertThat(OwnAddress.obstacle(fleet, "shop", WANTED, true).orElseThrow())
        .startsWith("192.0.2.50 belongs to bank");
    assertThat(OwnAddress.obstacle(fleet, "bank", WANTED, true)).isEmpty();
  }

  @Test
  void namesHostsThatAreTooOldOrLackRights() {
    assertThat(obstacleIfHostSays("")).startsWith("the release on b needs a bridge");
    assertThat(obstacleIfHostSays("denied")).startsWith("./vmft host on b lacks CAP_NET_ADMIN");
  }

  private static String obstacleIfHostSays(String support) {
    Situation hosts = new Situation();
    HostFacts facts = HostFacts.parse(Fields.of("host").put("addresses", support).toString());
    hosts.write(hosts.records.host(hosts.fleet().host("b").orElseThrow(), facts));
    return OwnAddress.obstacle(hosts.fleet(), "bank", WANTED, true).orElseThrow();
  }

  @Test
  void sameCommandOnAHostWithOtherNameServersChangesNothing() {
    assertThat(request(given("192.0.2.50", "192.0.2.2")).differences(Situation.blueprint(OWN)))
        .isEmpty();
  }

  @Test
  void addressAndPublishedPortsReplaceEachOther() {
    assertThat(ConnectionPromise.of(changed(Situation.PORT, OWN)))
        .contains(ConnectionPromise.SURVIVE_ANY_HOST);
    assertThat(ConnectionPromise.of(changed(OWN, Situation.PORT)))
        .contains(ConnectionPromise.NEED_THEIR_HOST);
    assertThat(changed(OWN, Situation.PORT).lan()).isEmpty();
  }

  @Test
  void onlyAnAddressWithoutPrefixLengthLeavesTheBridge() {
    assertThat(changed(BRIDGED, given("192.0.2.50/24", "")).sharesCard()).isFalse();
    assertThat(changed(BRIDGED, OWN).sharesCard()).isTrue();
    assertThat(changed(OWN, BRIDGED).sharesCard()).isFalse();
  }
}
