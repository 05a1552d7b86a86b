package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.testing.HostileInput;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

class ArbiterGroupTest {
  private static final String THREE = "t1=127.0.0.1:7001,t2=127.0.0.1:7002,t3=host.example:7003";

  @Test
  void textRoundTrips() {
    ArbiterGroup group = ArbiterGroup.parse(THREE);

    assertThat(group).hasToString(THREE);
    assertThat(group.member("t3")).contains(new ArbiterGroup.Member("t3", "host.example", 7003));
    assertThat(group.member("t4")).isEmpty();
    assertThat(group.majority()).isEqualTo(2);
  }

  @Test
  void survivesHostileText() {
    HostileInput.from(THREE, "cluster:53b1fd53-5ad5-4b6a-8a7e-9b5c0d1d0e10")
        .feedTextTo(text -> {
          ArbiterGroup group = ArbiterGroup.parse(text);
          assertThat(ArbiterGroup.parse(group.toString())).isEqualTo(group);
        });
  }

  @Test
  void groupDependsOnAddressesButNotOnOrder() {
    ArbiterGroup group = ArbiterGroup.parse(THREE);
    ArbiterGroup reordered =
        ArbiterGroup.parse("t3=host.example:7003, t1=127.0.0.1:7001, t2=127.0.0.1:7002");

    assertThat(reordered.uuid()).isEqualTo(group.uuid());
    assertThat(ArbiterGroup.parse(THREE.replace("7001", "7009")).uuid()).isNotEqualTo(group.uuid());
  }

  @Test
  void clusterIsNamedByItsIdAndReadFromItsList(@TempDir Path certs) throws Exception {
    Hosts hosts =
        Hosts.create("a", List.of(new Host("a", "10.0.0.1"), new Host("b", "127.0.0.1:7301")));
    ArbiterGroup named = ArbiterGroup.parse("cluster:" + hosts.cluster());
    TlsSettings tls = TlsSettings.betweenHosts(certs);
    assertThatThrownBy(() -> named.resolve(tls)).isInstanceOf(TlsException.class);
    hosts.write(certs);

    ArbiterGroup cluster = named.resolve(tls);
    assertThat(cluster.members())
        .containsExactly(new Member("a", "10.0.0.1", 7300), new Member("b", "127.0.0.1", 7301));
    assertThat(ArbiterGroup.parse(cluster.toString())).isEqualTo(named);
    cluster.without("b").save(tls);
    assertThat(Hosts.read(certs).orElseThrow().members())
        .containsExactly(new Host("a", "10.0.0.1"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''                        | found \"\"",
        "cluster:7                 | expected the id of a cluster",
        "t1                        | found \"t1\"",
        "t1=h                      | found \"t1=h\"",
        "t1=h:x                    | found \"t1=h:x\"",
        "t1=:1                     | found \"t1=:1\"",
        "t1=h:0,t2=h:2,t3=h:3      | expected a port from 1 to 65535 in \"t1=h:0\", found 0",
        "t1=h:99999,t2=h:2,t3=h:3  | found 99999",
        "t1=h:1                    | expected an odd number of test-and-set replicas, at least 3,"
            + " found 1",
        "t1=h:1,t2=h:2             | at least 3, found 2",
        "t1=h:1,t2=h:2,t3=h:3,t4=h:4 | at least 3, found 4",
        "t1=h:1,t1=h:2,t3=h:3      | distinct ids, found \"t1\" twice",
        "t1=h:1,t2=h:1,t3=h:3      | distinct addresses, found \"h:1\" twice",
      })
  void rejectsInvalidListWithOneLine(String list, String complaint) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ArbiterGroup.parse(list))
        .withMessageContaining(complaint)
        .withMessageContaining("expected")
        .matches(thrown -> thrown.getMessage().lines().count() == 1);
  }
}
