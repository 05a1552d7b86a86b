package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.PeerProxyMap;
import org.junit.jupiter.api.Test;

class PeerAddressesTest {
  private static final RaftPeer OLD = RaftPeer.newBuilder().setId("b").setAddress("old:1").build();
  private static final RaftPeer NEW = RaftPeer.newBuilder().setId("b").setAddress("new:1").build();

  private final List<String> open = new ArrayList<>();
  private final PeerProxyMap<Closeable> proxies = new PeerProxyMap<>("a", this::connect);

  /** A leader sends its next heartbeat while the old channel is still closing. */
  private Closeable connect(RaftPeer peer) {
    open.add(peer.getAddress());
    return () -> {
      open.remove(peer.getAddress());
      var _ = proxies.getProxy(peer.getId());
    };
  }

  @Test
  void memberThatMovesLeavesNoChannelToItsOldAddress() throws IOException {
    var _ = proxies.computeIfAbsent(OLD).get();

    PeerAddresses.follow(new RatisInternals().proxies.orElseThrow(), proxies, NEW);

    assertThat(open).containsExactly("new:1");
  }
}
