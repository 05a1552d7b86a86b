package vmft.host.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.ConnectionPromise;
import vmft.host.decisions.UpRequest;
import vmft.net.address.IpAddress;
import vmft.net.address.ResolverFile;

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
  void namesHostsThatLackRights() {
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
  void searchDomainsOfTheHostStayUntilTheNextBootAndAreNoDifference() {
    List<String> ofHost =
        ResolverFile.parse(List.of("domain old", "search corp.example . $(x) lab # note"))
            .searchDomains();
    String arguments = SearchDomains.add("quiet", ofHost);
    assertThat(arguments).isEqualTo("quiet vmft.search=corp.example,lab");
    assertThat(SearchDomains.add("vmft.search= quiet", ofHost)).isEqualTo("vmft.search= quiet");
    assertThat(SearchDomains.add("", Collections.nCopies(99, "corp.example"))).hasSizeLessThan(270);

    Blueprint machine = Situation.blueprint(OWN).with(Setting.APPEND, arguments);
    Map<Setting, String> same = new TreeMap<>(OWN);
    same.put(Setting.APPEND, "quiet");
    Optional<Blueprint> elsewhere =
        Optional.of(machine.with(Setting.APPEND, SearchDomains.add("quiet", List.of("other"))));
    UpRequest boot = new UpRequest(same, elsewhere, true, true, false, Set.of(), false);
    assertThat(boot.differences(machine)).isEmpty();
    assertThat(request(Map.of(Setting.APPEND, "loud")).differences(machine)).isNotEmpty();
    assertThat(boot.lapsed().applyTo(machine, false).get(Setting.APPEND)).contains(arguments);
    assertThat(boot.applyTo(machine, false).get(Setting.APPEND))
        .contains("quiet vmft.search=other");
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
