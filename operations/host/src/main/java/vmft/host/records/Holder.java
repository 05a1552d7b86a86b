package vmft.host.records;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import vmft.channel.HostAndPort;

/**
 * What the winner of a machine's newest term has said in its claim. One claim thus changes the
 * term, its holder and the current copies together.
 */
public sealed interface Holder {
  /**
   * A command asks the hosts to boot the machine.
   *
   * @param command unique id, so that only one of two equal commands wins
   * @param version of the description to boot
   */
  record Boot(String command, long version, List<Copy> copies) implements Holder {
    @Override
    public String text() {
      return withFiles(Fields.of("new").put("version", version).put("by", command), this);
    }
  }

  /**
   * A replica runs the machine, or did until it fell silent.
   *
   * @param booted whether the replica has booted the machine, rather than continued it
   * @param heir the id of the backup that the claim has kept; else empty
   */
  record Running(
      String replica,
      String host,
      Optional<HostAndPort> address,
      List<Copy> copies,
      boolean booted,
      String store,
      String heir)
      implements Holder {
    /** Returns this holder with a store. */
    public Running storedIn(String id) {
      return new Running(replica, host, address, copies, booted, id, heir);
    }

    /** Returns this holder after it has saved the machine. */
    public Saved saved() {
      return new Saved(replica, host, copies, store);
    }

    /** Older releases read the address after the first blank. */
    @Override
    public String text() {
      return withFiles(Fields.of(replica).put("booted", booted ? true : "").put("heir", heir), this)
          + address.map(it -> " " + it).orElse("");
    }
  }

  /** A replica has written the memory to its store, or to a file under its id. */
  record Saved(String replica, String host, List<Copy> copies, String store) implements Holder {
    @Override
    public String text() {
      return withFiles(Fields.of("saved").put("replica", replica), this);
    }
  }

  /** The guest has powered off. */
  record Off(List<Copy> copies) implements Holder {
    @Override
    public String text() {
      return withFiles(Fields.of("off"), this);
    }
  }

  /** The replica appends its address to the {@link #text}. */
  static Running running(String replica, String host, Optional<Copy> copy, boolean booted) {
    return new Running(replica, host, Optional.empty(), copy.stream().toList(), booted, "", "");
  }

  /** The copies of the disk that are current; empty if the machine has none. */
  List<Copy> copies();

  /** The claim as the arbiter stores it; {@link Records} decodes it. */
  String text();

  /** The unique id of the replica that runs or has saved the machine; else empty. */
  default String replica() {
    return "";
  }

  /** The host of that replica; else empty. */
  default String host() {
    return "";
  }

  /** The id of that replica's store; else empty. */
  default String store() {
    return "";
  }

  /** The id of the backup that a running replica has kept from the term before; else empty. */
  default String heir() {
    return "";
  }

  /** Where a running replica listens. */
  default Optional<HostAndPort> address() {
    return Optional.empty();
  }

  private static String withFiles(Fields fields, Holder holder) {
    String copies = holder.copies().stream().map(Copy::toString).collect(Collectors.joining(","));
    return fields
        .put("host", holder.host())
        .put("copies", copies)
        .put("store", holder.store())
        .toString();
  }
}
