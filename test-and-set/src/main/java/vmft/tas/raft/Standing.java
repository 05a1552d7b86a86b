package vmft.tas.raft;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tls.Hosts.Host;

/**
 * What a host says about its {@link Founding}. It needs no leader for that. Big-endian:
 *
 * <pre>
 * question:  version u8 = 1 | optional: cluster | name of the asking host | its address | port u16
 * answer:    cluster | has machines u8 | Raft groups, to the end
 * </pre>
 *
 * @param setAside the Raft groups that this host has left for another one
 */
record Standing(UUID cluster, boolean hasMachines, List<UUID> setAside) {
  private static final byte VERSION = 1;
  private static final int ID_BYTES = 16;

  /**
   * The asking host, which the asked one may not have on its list.
   *
   * @param id of its cluster; for {@link Callbacks}, of its computer
   */
  record Caller(UUID id, Member host) {}

  static byte[] question(Optional<Caller> caller) {
    ByteBuffer out = ByteBuffer.allocate(1 + ID_BYTES + Command.MAX_BYTES).put(VERSION);
    caller.ifPresent(it -> {
      putId(out, it.id());
      Command.putName(out, "host", it.host().id(), 1);
      Command.putName(out, "host", it.host().host(), 1);
      out.putShort((short) it.host().port());
    });
    return Arrays.copyOf(out.array(), out.position());
  }

  static Optional<Caller> decodeQuestion(ByteBuffer in) throws MalformedCommandException {
    try {
      if (in.get() != VERSION) {
        throw new MalformedCommandException("expected a question of version " + VERSION);
      }
      if (!in.hasRemaining()) {
        return Optional.empty();
      }
      UUID cluster = getId(in);
      Host host = new Host(Command.getName(in, "host", 1), Command.getName(in, "host", 1));
      int port = Short.toUnsignedInt(in.getShort());
      return Optional.of(new Caller(cluster, new Member(host.name(), host.host(), port)));
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new MalformedCommandException("expected a cluster, a host and its address");
    }
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(1 + ID_BYTES * (1 + setAside.size()));
    putId(out, cluster).put((byte) (hasMachines ? 1 : 0));
    setAside.forEach(group -> putId(out, group));
    return out.array();
  }

  static Standing decode(ByteBuffer in) throws MalformedCommandException {
    try {
      UUID cluster = getId(in);
      boolean hasMachines = in.get() != 0;
      List<UUID> setAside = new ArrayList<>();
      while (in.hasRemaining()) {
        setAside.add(getId(in));
      }
      return new Standing(cluster, hasMachines, setAside);
    } catch (BufferUnderflowException e) {
      throw new MalformedCommandException("expected a cluster and whole ids of Raft groups");
    }
  }

  private static ByteBuffer putId(ByteBuffer out, UUID id) {
    return out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  private static UUID getId(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }
}
