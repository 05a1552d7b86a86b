package vmft.channel;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Begin;
import vmft.channel.Message.HandOver;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Members;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Rejoin;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.SnapshotPart;
import vmft.channel.Message.Welcome;
import vmft.channel.wire.ChannelProto;
import vmft.channel.wire.ChannelProto.Envelope;
import vmft.core.ByteRange;
import vmft.core.MachineId;
import vmft.core.MachineId.Reader;
import vmft.log.IdentityCodec;
import vmft.log.Invariants;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.packet.Contact;

/** Converts a {@link Message} to and from the types of {@code channel.proto}. */
public final class MessageCodec {
  static final int PROTOCOL_VERSION = 8;

  /** An entry has at least a type and an instruction count. */
  private static final int MIN_ENTRY_BYTES = 2;

  /** The kinds of contact, by their codes in an acknowledgement. */
  private static final List<Contact> CONTACTS =
      List.of(Contact.UNKNOWN, Contact.UNPROVEN, Contact.NO_HOST, Contact.NO_ROUTER, Contact.FULL);

  private MessageCodec() {}

  /** The peer speaks another protocol version. It gets a {@link Refusal} with this message. */
  public static final class UnsupportedVersionException extends MalformedDataException {
    UnsupportedVersionException(int found) {
      super(
          String.format(
              "protocol version: expected %d, found %d; run the same version of vmft on both hosts",
              PROTOCOL_VERSION, found));
    }
  }

  /**
   * @param term its number; 0 if it is not known yet, as in {@link Join}
   */
  static Envelope encode(long term, long sequence, Message message) {
    Envelope.Builder envelope = Envelope.newBuilder().setTerm(term).setSequence(sequence);
    switch (message) {
      case Batch batch -> envelope.setBatch(encode(batch));
      case Acknowledgement acknowledgement ->
          envelope
              .getAcknowledgementBuilder()
              .setReceivedEnd(acknowledgement.receivedEnd().value())
              .setExecutedCount(acknowledgement.executedCount())
              .setNetworkConnected(acknowledgement.networkConnected())
              .setContact(Math.max(0, CONTACTS.indexOf(acknowledgement.contact())))
              .setObstacle(acknowledgement.obstacle())
              .setSilenceLimitMillis(acknowledgement.silenceLimitMillis())
              .setUnstored(
                  acknowledgement.receivedEnd().value() - acknowledgement.storedEnd().value());
      case Hello hello -> {
        envelope
            .getHelloBuilder()
            .setProtocolVersion(PROTOCOL_VERSION)
            .setPairing(IdentityCodec.encode(hello.identity()))
            .setLongestSilence(hello.longestSilence())
            .setArbiter(hello.arbiter())
            .setTakesOver(hello.takesOver())
            .setSilenceCap(hello.silenceCap())
            .setMachineKey(ByteString.copyFrom(hello.identity().machine().keyFor(Reader.REPLICA)));
        encode(hello.sender()).ifPresent(envelope.getHelloBuilder()::setSender);
      }
      case Welcome welcome ->
          envelope
              .getWelcomeBuilder()
              .setSilenceCap(welcome.silenceCap())
              .setKnowsWallClock(welcome.knowsWallClock());
      case Refusal refusal -> envelope.getRefusalBuilder().setReason(refusal.reason());
      case Join join -> {
        envelope
            .getJoinBuilder()
            .setProtocolVersion(PROTOCOL_VERSION)
            .setArbiter(join.arbiter())
            .setMachineVersion(join.machineVersion())
            .setSecond(join.second());
        encode(join.sender()).ifPresent(envelope.getJoinBuilder()::setSender);
      }
      case Members members ->
          envelope.getMembersBuilder().setTerm(members.term()).setOther(members.other().text());
      case Rejoin rejoin -> {
        envelope
            .getRejoinBuilder()
            .setReceivedEnd(rejoin.logEnd().value())
            .setHorizon(rejoin.horizon());
        encode(rejoin.sender()).ifPresent(envelope.getRejoinBuilder()::setSender);
      }
      case Snapshot snapshot -> envelope.setSnapshot(encode(snapshot));
      case SnapshotPart part ->
          envelope.getSnapshotPartBuilder().setData(UnsafeByteOperations.unsafeWrap(part.data()));
      case Begin begin -> envelope.getBeginBuilder().setPosition(begin.position().value());
      case HandOver handOver -> envelope.getHandOverBuilder().setReason(handOver.reason());
      case Message.Question _, Message.Answer _ ->
          throw new IllegalArgumentException("QuestionCodec encodes " + message);
    }
    return envelope.build();
  }

  static Message decode(Envelope envelope) throws MalformedDataException {
    return switch (envelope.getBodyCase()) {
      case HELLO -> decode(envelope.getHello(), envelope.getTerm());
      case WELCOME -> {
        checkRange(envelope.getWelcome().getSilenceCap(), Long.MAX_VALUE, "welcome: silence cap");
        yield new Welcome(
            envelope.getWelcome().getSilenceCap(), envelope.getWelcome().getKnowsWallClock());
      }
      case REFUSAL -> new Refusal(oneLine(envelope.getRefusal().getReason()));
      case BATCH -> decode(envelope.getBatch());
      case ACKNOWLEDGEMENT -> decode(envelope.getAcknowledgement());
      case JOIN -> decode(envelope.getJoin());
      case SNAPSHOT -> decode(envelope.getSnapshot());
      case SNAPSHOT_PART -> new SnapshotPart(envelope.getSnapshotPart().getData().toByteArray());
      case BEGIN -> {
        checkRange(envelope.getBegin().getPosition(), Long.MAX_VALUE, "begin: position");
        yield new Begin(new LogPosition(envelope.getBegin().getPosition()));
      }
      case HAND_OVER -> new HandOver(oneLine(envelope.getHandOver().getReason()));
      case MEMBERS -> decode(envelope.getMembers());
      case REJOIN -> decode(envelope.getRejoin());
      case BODY_NOT_SET ->
          throw new MalformedDataException(
              "message: not one of protocol version " + PROTOCOL_VERSION);
    };
  }

  private static ChannelProto.Batch encode(Batch batch) {
    Invariants.checkAtMost(
        batch.releasedEnd().value(), batch.end().value(), "released outputs have been logged");
    return ChannelProto.Batch.newBuilder()
        .setFirst(batch.first().value())
        .setEntryCount(batch.entryCount())
        .setEntries(UnsafeByteOperations.unsafeWrap(batch.entries()))
        .setHorizon(batch.horizon())
        .setUnreleased(batch.end().value() - batch.releasedEnd().value())
        .setGuestTicks(batch.guestTicks())
        .setUnshared(batch.end().value() - batch.commonEnd().value())
        .build();
  }

  private static Batch decode(ChannelProto.Batch batch) throws MalformedDataException {
    int entryCount = batch.getEntryCount();
    checkRange(entryCount, batch.getEntries().size() / MIN_ENTRY_BYTES, "batch: number of entries");
    checkRange(batch.getFirst(), Long.MAX_VALUE - entryCount, "batch: first position");
    checkRange(batch.getHorizon(), Long.MAX_VALUE, "batch: horizon");
    long end = batch.getFirst() + entryCount;
    checkRange(batch.getUnreleased(), end, "batch: unreleased entries");
    checkRange(batch.getUnshared(), end, "batch: unshared entries");
    return new Batch(
        new LogPosition(batch.getFirst()),
        entryCount,
        batch.getEntries().toByteArray(),
        batch.getHorizon(),
        new LogPosition(end - batch.getUnreleased()),
        batch.getGuestTicks(),
        new LogPosition(end - batch.getUnshared()));
  }

  private static Acknowledgement decode(ChannelProto.Acknowledgement acknowledgement)
      throws MalformedDataException {
    long receivedEnd = acknowledgement.getReceivedEnd();
    long executedCount = acknowledgement.getExecutedCount();
    checkRange(receivedEnd, Long.MAX_VALUE, "acknowledgement: position");
    checkRange(acknowledgement.getUnstored(), receivedEnd, "acknowledgement: unstored entries");
    checkRange(executedCount, Long.MAX_VALUE, "acknowledgement: executed count");
    checkRange(
        Integer.toUnsignedLong(acknowledgement.getSilenceLimitMillis()),
        Integer.MAX_VALUE,
        "acknowledgement: silence limit");
    return new Acknowledgement(
        new LogPosition(receivedEnd),
        executedCount,
        contactIn(acknowledgement),
        oneLine(acknowledgement.getObstacle()),
        acknowledgement.getSilenceLimitMillis(),
        new LogPosition(receivedEnd - acknowledgement.getUnstored()));
  }

  private static Contact contactIn(ChannelProto.Acknowledgement acknowledgement) {
    int code = acknowledgement.getContact();
    Contact said = code >= 0 && code < CONTACTS.size() ? CONTACTS.get(code) : Contact.UNKNOWN;
    return acknowledgement.getNetworkConnected() ? said : Contact.NONE;
  }

  private static ChannelProto.Snapshot encode(Snapshot snapshot) {
    ChannelProto.Snapshot.Builder encoded =
        ChannelProto.Snapshot.newBuilder()
            .setLogEnd(snapshot.logEnd().value())
            .setCount(snapshot.count())
            .setGuestTicks(snapshot.guestTicks())
            .setConsoleTaken(snapshot.consoleTaken())
            .setConsoleWritten(snapshot.consoleWritten())
            .setAnnouncement(UnsafeByteOperations.unsafeWrap(snapshot.announcement()))
            .setConsoleOutput(UnsafeByteOperations.unsafeWrap(snapshot.consoleOutput()));
    for (ByteRange range : snapshot.changedOnDisk()) {
      encoded.addChangedOnDisk(range.offset()).addChangedOnDisk(range.end());
    }
    return encoded.build();
  }

  private static Snapshot decode(ChannelProto.Snapshot snapshot) throws MalformedDataException {
    checkRange(snapshot.getLogEnd(), Long.MAX_VALUE, "snapshot: position");
    checkRange(snapshot.getCount(), Long.MAX_VALUE, "snapshot: instruction count");
    checkRange(snapshot.getGuestTicks(), Long.MAX_VALUE, "snapshot: guest time");
    checkRange(snapshot.getConsoleTaken(), Long.MAX_VALUE, "snapshot: console input taken");
    checkRange(snapshot.getConsoleWritten(), Long.MAX_VALUE, "snapshot: console output");
    checkRange(
        snapshot.getConsoleOutput().size(),
        snapshot.getConsoleWritten(),
        "snapshot: last console output");
    return new Snapshot(
        new LogPosition(snapshot.getLogEnd()),
        snapshot.getCount(),
        snapshot.getGuestTicks(),
        snapshot.getConsoleTaken(),
        snapshot.getConsoleWritten(),
        snapshot.getAnnouncement().toByteArray(),
        snapshot.getConsoleOutput().toByteArray(),
        ranges(snapshot.getChangedOnDiskList()));
  }

  private static List<ByteRange> ranges(List<Long> bounds) throws MalformedDataException {
    checkRange(bounds.size(), 2 * Snapshot.MAX_DISK_RANGES, "snapshot: bounds of changed ranges");
    List<ByteRange> ranges = new ArrayList<>();
    for (int i = 0; i < bounds.size(); i += 2) {
      if (i + 1 == bounds.size() || bounds.get(i) < 0 || bounds.get(i + 1) <= bounds.get(i)) {
        throw new MalformedDataException("snapshot: expected an end after each changed offset");
      }
      ranges.add(new ByteRange(bounds.get(i), bounds.get(i + 1)));
    }
    return ranges;
  }

  private static Join decode(ChannelProto.Join join) throws MalformedDataException {
    checkVersion(join.getProtocolVersion(), join.getMachineVersion() > 0);
    return new Join(
        oneLine(join.getArbiter()),
        join.getMachineVersion(),
        decode(join.getSender()),
        join.getSecond());
  }

  private static Optional<ChannelProto.Peer> encode(Peer peer) {
    return Optional.of(peer)
        .filter(it -> it.id().isNamed())
        .map(it ->
            ChannelProto.Peer.newBuilder().setReplica(it.id().text()).setHost(it.host()).build());
  }

  private static Peer decode(ChannelProto.Peer peer) {
    ReplicaId id = ReplicaId.parse(peer.getReplica());
    return id.isNamed() ? new Peer(id, oneLine(peer.getHost())) : Peer.UNNAMED;
  }

  private static Members decode(ChannelProto.Members members) throws MalformedDataException {
    checkRange(members.getTerm(), Long.MAX_VALUE, "members: term");
    return new Members(members.getTerm(), ReplicaId.parse(members.getOther()));
  }

  private static Rejoin decode(ChannelProto.Rejoin rejoin) throws MalformedDataException {
    checkRange(rejoin.getReceivedEnd(), Long.MAX_VALUE, "rejoin: position");
    checkRange(rejoin.getHorizon(), Long.MAX_VALUE, "rejoin: horizon");
    return new Rejoin(
        decode(rejoin.getSender()), new LogPosition(rejoin.getReceivedEnd()), rejoin.getHorizon());
  }

  /**
   * @param betweenReleases whether only messages may follow that later versions have, too
   */
  private static void checkVersion(int version, boolean betweenReleases)
      throws MalformedDataException {
    if (version != PROTOCOL_VERSION && !(betweenReleases && version >= QuestionCodec.VERSION)) {
      throw new UnsupportedVersionException(version);
    }
  }

  private static Hello decode(ChannelProto.Hello hello, long term) throws MalformedDataException {
    checkVersion(hello.getProtocolVersion(), hello.getTakesOver());
    MachineIdentity identity = IdentityCodec.decode(hello.getPairing(), machine(hello));
    if (identity.term().number() != term) {
      throw new MalformedDataException(
          String.format(
              "hello: expected term %d as in its frame, found %s", term, identity.term().number()));
    }
    checkRange(hello.getLongestSilence(), Long.MAX_VALUE, "hello: longest silence");
    checkRange(hello.getSilenceCap(), Long.MAX_VALUE, "hello: silence cap");
    return new Hello(
        identity,
        hello.getLongestSilence(),
        oneLine(hello.getArbiter()),
        hello.getTakesOver(),
        hello.getSilenceCap(),
        decode(hello.getSender()));
  }

  private static MachineId machine(ChannelProto.Hello hello) throws MalformedDataException {
    try {
      byte[] key = hello.getMachineKey().toByteArray();
      return MachineId.verified(hello.getPairing().getMachine(), key, Reader.REPLICA);
    } catch (SecurityException e) {
      throw new MalformedDataException("hello: " + e.getMessage());
    }
  }

  private static void checkRange(long value, long max, String what) throws MalformedDataException {
    if (value < 0 || value > max) {
      throw new MalformedDataException(
          String.format(
              "%s: expected at most %d, found %s", what, max, Long.toUnsignedString(value)));
    }
  }

  /** Text from a peer may end up in a terminal, so it must not contain control sequences. */
  static String oneLine(String text) {
    return text.replaceAll("\\p{Cntrl}+", " ").strip();
  }
}
