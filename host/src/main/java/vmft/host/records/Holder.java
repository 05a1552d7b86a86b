package vmft.host.records;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;

/**
 * What the winner of a machine's newest term has said in its claim. One claim thus changes the
 * term, its holder and the current copies together.
 *
 * @param replica unique id of the replica that runs or has saved the machine, or of the command
 *     that asks for a boot
 * @param host of that replica; else empty
 * @param address where a running replica listens
 * @param copies of the disk that are current; empty if the machine has none
 * @param version in {@link Phase#NEW}, the description to boot; else 0
 * @param booted whether the running replica has booted the machine, rather than continued it
 * @param store id of that replica's store; empty if it has none
 */
public record Holder(
    Phase phase,
    String replica,
    String host,
    Optional<HostAndPort> address,
    List<Copy> copies,
    long version,
    boolean booted,
    String store) {

  public static final Holder NOBODY = off(List.of());

  /** What has become of the machine. */
  public enum Phase {
    /** An operator has asked for a boot, and no host has begun it. */
    NEW,
    /** A replica runs it, or did until it fell silent. */
    RUNNING,
    /** Its last replica has written its memory to a file and ended. */
    SAVED,
    /** Its guest has powered off, or it has never run. */
    OFF
  }

  /**
   * @param command unique id, so that only one of two equal commands wins
   */
  public static Holder booting(String command, long version, List<Copy> copies) {
    return new Holder(Phase.NEW, command, "", Optional.empty(), copies, version, false, "");
  }

  /** The replica appends its address to the {@link #text}. */
  public static Holder running(String replica, String host, Optional<Copy> copy, boolean booted) {
    return new Holder(
        Phase.RUNNING, replica, host, Optional.empty(), copy.stream().toList(), 0, booted, "");
  }

  /** The same replica with a store. */
  public Holder storedIn(String id) {
    return new Holder(phase, replica, host, address, copies, version, booted, id);
  }

  public static Holder off(List<Copy> copies) {
    return new Holder(Phase.OFF, "", "", Optional.empty(), copies, 0, false, "");
  }

  /** The same replica after it has saved the machine. */
  public Holder saved() {
    return new Holder(Phase.SAVED, replica, host, Optional.empty(), copies, 0, false, store);
  }

  /** Older releases read {@code off}, and the address after the first blank. */
  public String text() {
    Fields fields =
        switch (phase) {
          case NEW -> Fields.of("new").put("version", version).put("by", replica);
          case RUNNING -> Fields.of(replica).put("booted", booted ? true : "");
          case SAVED -> Fields.of("saved").put("replica", replica);
          case OFF -> Fields.of("off");
        };
    String all = copies.stream().map(Copy::toString).collect(Collectors.joining(","));
    return fields.put("host", host).put("copies", all).put("store", store)
        + address.map(it -> " " + it).orElse("");
  }

  /**
   * @param hostAt the name of the host with an address, for claims of older releases
   */
  static Holder parse(String text, UnaryOperator<String> hostAt) {
    String[] words = text.split(" ", 2);
    Fields fields = Fields.parse(words[0]);
    List<Copy> copies =
        Stream.of(fields.get("copies").split(",")).flatMap(it -> Copy.parse(it).stream()).toList();
    String host = fields.get("host");
    return switch (fields.word()) {
      case "new" -> booting(fields.get("by"), fields.number("version"), copies);
      case "off" -> off(copies);
      case "saved" ->
          new Holder(
              Phase.SAVED,
              fields.get("replica"),
              host,
              Optional.empty(),
              copies,
              0,
              false,
              fields.get("store"));
      default -> {
        Optional<HostAndPort> address =
            Fields.address(words[words.length - 1])
                .filter(
                    it ->
                        words.length == 2 && it.host().chars().noneMatch(Character::isISOControl));
        if (host.isEmpty()) {
          host = address.map(HostAndPort::host).map(hostAt).orElse("an unknown host");
          copies = List.of(new Copy(host, Copy.UNNAMED));
        }
        yield new Holder(
            Phase.RUNNING,
            fields.word(),
            host,
            address,
            copies,
            0,
            fields.flag("booted"),
            fields.get("store"));
      }
    };
  }
}
