package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import vmft.channel.HostAndPort;
import vmft.channel.Message.Batch;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogPosition;

class SecondBackupPartsTest {
  private static final long MS = 1_000_000;

  private static Peer on(String host, String replica) {
    return new Peer(new ReplicaId(replica), host);
  }

  private static Batch batch(int first, int end, int commonEnd) {
    List<LogEntry> entries =
        LongStream.range(first, end).<LogEntry>mapToObj(LogEntry.TimerExpired::new).toList();
    return new Batch(
        new LogPosition(first),
        end - first,
        EntryCodec.pack(entries),
        end,
        LogPosition.START,
        0,
        new LogPosition(commonEnd));
  }

  @Test
  void tailHasWhatTheOtherBackupMayLackAndBeginsAtAnyEntry() {
    LogTail tail = new LogTail();
    List.of(batch(0, 3, 0), batch(3, 7, 0), batch(7, 9, 4)).forEach(tail::add);

    assertThat(tail.reachesBackTo(new LogPosition(2))).isFalse();
    assertThat(tail.from(new LogPosition(5)))
        .usingRecursiveComparison()
        .isEqualTo(List.of(batch(5, 7, 7), batch(7, 9, 9)));
    tail.add(batch(9, 10, 10));
    assertThat(tail.from(LogPosition.START)).isEmpty();
  }

  @Test
  void stallsOfOneHostLengthenOnlyItsOwnLimitAndTheCapBindsAll() {
    PatienceByHost patience = new PatienceByHost(Settings.SMALL.silence());
    patience.with(on("bad", "1")).onSilence(1000 * MS, 0);

    assertThat(patience.with(on("bad", "2")).limit(0)).isEqualTo(4000 * MS);
    assertThat(patience.with(on("good", "3")).limit(0)).isEqualTo(300 * MS);
    patience.capAt(200 * MS);
    assertThat(patience.with(on("bad", "2")).limit(0)).isEqualTo(200 * MS);
    assertThat(patience.with(on("new", "4")).limit(0)).isEqualTo(200 * MS);
  }

  @Test
  void claimKeepsItsAddressAfterTheFirstBlank() {
    String claim = TermHolder.naming(new ReplicaId("b2"), "a1;host=a;copies=a/1 a:7200");

    assertThat(claim).isEqualTo("a1;host=a;copies=a/1;heir=b2 a:7200");
    assertThat(TermHolder.parse(3, claim))
        .isEqualTo(
            new TermHolder(
                3, on("a", "a1"), new ReplicaId("b2"), Optional.of(new HostAndPort("a", 7200))));
    assertThat(TermHolder.parse(3, "off;heir=$1 x"))
        .isEqualTo(new TermHolder(3, Peer.UNNAMED, ReplicaId.NONE, Optional.empty()));
  }
}
