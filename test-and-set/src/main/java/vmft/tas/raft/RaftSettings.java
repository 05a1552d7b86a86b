package vmft.tas.raft;

import java.io.File;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.net.ssl.SSLException;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/** Translates a {@link ArbiterGroup} for Ratis, and configures its servers and clients. */
final class RaftSettings {
  /** Kept in a field, since the JDK forgets the level of a logger that is not referenced. */
  private static final Logger GRPC_LOG = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

  static {
    // Without any report, Ratis starts Java's management extensions for its metrics, which takes
    // tenths of a second of a new backup's time.
    MetricRegistries.global().addReporterRegistration(metrics -> {}, metrics -> {});
    // Its copy of Netty would record a stack trace for some of the buffers.
    System.getProperties()
        .putIfAbsent("org.apache.ratis.thirdparty.io.netty.leakDetection.level", "disabled");
    // By default gRPC prints a stack trace for every port scan.
    if (GRPC_LOG.getLevel() == null) {
      GRPC_LOG.setLevel(Level.SEVERE);
    }
  }

  /**
   * How much of the past a replica keeps.
   *
   * @param snapshotEveryEntries entries between snapshots; a snapshot allows older log files to be
   *     deleted
   * @param segmentBytes size of a log file
   * @param textGrace see {@link TermTable#unusedTexts}
   */
  record LogLimits(int snapshotEveryEntries, int segmentBytes, Duration textGrace) {
    /** Few entries between snapshots, so that a restart has little to read. */
    static final LogLimits DEFAULT = new LogLimits(1024, 1 << 20, Duration.ofMinutes(10));
  }

  /** The least and usual time that a leader may be silent. */
  static final Duration LEADER_SILENCE = Duration.ofMillis(600);

  private RaftSettings() {}

  static RaftGroup group(ArbiterGroup group) {
    return RaftGroup.valueOf(groupId(group), peers(group));
  }

  static List<RaftPeer> peers(ArbiterGroup group) {
    return group.members().stream().map(RaftSettings::peer).toList();
  }

  static RaftGroupId groupId(ArbiterGroup group) {
    return RaftGroupId.valueOf(group.uuid());
  }

  static RaftPeer peer(ArbiterGroup.Member member) {
    return RaftPeer.newBuilder().setId(member.id()).setAddress(member.address()).build();
  }

  /**
   * Translates the members of a cluster back.
   *
   * @param before the hosts in the order in which they should stay
   */
  static ArbiterGroup cluster(Collection<RaftPeer> peers, ArbiterGroup before) {
    Map<String, ArbiterGroup.Member> members = new TreeMap<>();
    for (RaftPeer peer : peers) {
      String address = peer.getAddress();
      int colon = address.lastIndexOf(':');
      String id = peer.getId().toString();
      members.put(
          id,
          new ArbiterGroup.Member(
              id, address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))));
    }
    List<ArbiterGroup.Member> ordered = new ArrayList<>();
    for (ArbiterGroup.Member old : before.members()) {
      Optional.ofNullable(members.remove(old.id())).ifPresent(ordered::add);
    }
    ordered.addAll(members.values());
    return new ArbiterGroup(ordered, before.cluster());
  }

  /**
   * @param silence after which a leader is replaced at the latest
   */
  static RaftProperties forServer(
      ArbiterGroup.Member member, Path storage, LogLimits limits, Duration silence) {
    // As text, the folder's name would be split at commas, and searched for variables.
    RaftProperties properties =
        new RaftProperties() {
          @Override
          public List<File> getFiles(String name, List<File> otherwise) {
            return name.equals(RaftServerConfigKeys.STORAGE_DIR_KEY)
                ? List.of(storage.toFile())
                : super.getFiles(name, otherwise);
          }
        };
    InetAddress listen = TlsSettings.listenAddress(member.host(), member.port()).getAddress();
    GrpcConfigKeys.Server.setHost(properties, listen.getHostAddress());
    GrpcConfigKeys.Server.setPort(properties, member.port());
    setTimes(properties, silence.toMillis());
    setSizes(properties);
    setLogLimits(properties, limits);
    // Each commit would be logged, too: a second sync and round trip for every command.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // Heartbeats on a connection of their own overtake entries, which are then sent again.
    GrpcConfigKeys.Server.setHeartbeatChannel(properties, false);
    return properties;
  }

  static RaftProperties forClient(Duration timeout) {
    RaftProperties properties = new RaftProperties();
    RaftClientConfigKeys.Rpc.setRequestTimeout(properties, millis(timeout.toMillis()));
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.ONE_MB);
    return properties;
  }

  static Parameters encryption(ArbiterGroup group, TlsSettings tls) {
    return encryption(group, tls, () -> true);
  }

  /**
   * @param connects whether a server may open connections now. Without them it answers and votes,
   *     but cannot stand for election. Ratis's own pause starts too late, and strands a candidate.
   */
  static Parameters encryption(ArbiterGroup group, TlsSettings tls, BooleanSupplier connects) {
    Parameters parameters = new Parameters();
    if (group.isProtectedBy(tls)) {
      GrpcConfigKeys.TLS.setConf(
          parameters,
          GrpcTlsConfig.newBuilder()
              .setKeyManager(tls.keys())
              .setTrustManager(tls.trust(connects))
              .setMutualTls(true)
              .setSslProvider(provider())
              .build());
    }
    return parameters;
  }

  /** Returns the TLS for the {@link Frame frames} of clients, or null if the group uses none. */
  static SslContext encryptionOfFrames(ArbiterGroup group, TlsSettings tls) {
    if (!group.isProtectedBy(tls)) {
      return null;
    }
    try {
      return SslContextBuilder.forServer(tls.keys())
          .trustManager(tls.trust())
          .clientAuth(ClientAuth.REQUIRE)
          .protocols(TlsSettings.PROTOCOL)
          .sslProvider(provider())
          .build();
    } catch (SSLException e) {
      throw new TlsException(
          "cannot use the certificates" + tls.inFolders() + ": " + describe(e), e);
    }
  }

  /** The BoringSSL of Ratis is fast in a cold JVM, but needs a folder to run from. */
  private static SslProvider provider() {
    return OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
  }

  /**
   * Sets the timeouts of elections. By default a dead leader is replaced after 300 to 600 ms, so a
   * claim takes less than a second even then. It sends heartbeats twice in the shorter time, which
   * leaves time for those a busy host delays. An unnecessary election is harmless.
   */
  private static void setTimes(RaftProperties properties, long silenceMillis) {
    long longest = Math.max(LEADER_SILENCE.toMillis(), silenceMillis);
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(longest / 2));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(longest));
    // The first election need not wait for an old leader.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(100));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(300));
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, millis(Math.max(1000, longest)));
    // A leader that lost its followers may be the only candidate when one returns. By default it
    // would wait ten seconds before standing again. The same value bounds the JVM pause after which
    // a leader steps down, so it must not be less than its followers would wait.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, millis(longest));
    RaftServerConfigKeys.setSleepDeviationThreshold(properties, millis(2000));
    // Reconnect to a returning follower soon, rather than after one to five seconds.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(
        properties, "1ms,3, 100ms,10, 400ms,1000000000");
    // Never shut down after a long pause: Raft is safe, and the replica continues as a follower.
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(365, TimeUnit.DAYS));
    // Retries need no cache, because the state remembers each winner.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, millis(5000));
  }

  /** Commands are rare and at most 537 bytes long. Small buffers let a replica run in 128 MB. */
  private static void setSizes(RaftProperties properties) {
    RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("512KB"));
    RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf("4MB"));
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("4MB"));
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf("256KB"));
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
        properties, SizeInBytes.valueOf("256KB"));
    RaftServerConfigKeys.Write.setElementLimit(properties, 1024);
    RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf("1MB"));
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf("2MB"));
  }

  /** Probes keep adding to the log; snapshots allow it to be deleted before it fills the disk. */
  private static void setLogLimits(RaftProperties properties, LogLimits limits) {
    SizeInBytes segment = SizeInBytes.valueOf(limits.segmentBytes());
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, segment);
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(Math.min(1 << 16, limits.segmentBytes())));
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    RaftServerConfigKeys.Log.setPurgeGap(properties, limits.snapshotEveryEntries());
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
    RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(
        properties, limits.snapshotEveryEntries());
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
  }

  static Throwable rootCause(Throwable thrown) {
    Throwable cause = thrown;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** What has gone wrong, in one line. */
  static String describe(Throwable thrown) {
    Throwable cause = rootCause(thrown);
    String message = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    return message.lines().findFirst().orElse(cause.toString());
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }
}
