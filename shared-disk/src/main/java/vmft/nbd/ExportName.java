package vmft.nbd;

import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.MachineId;
import vmft.core.MachineId.Reader;
import vmft.core.Term;

/**
 * The name by which a client opens an export. The holder, or the wish for a frozen view, is part of
 * the name, so that any NBD client can state it and other servers refuse it:
 *
 * <pre>
 *   NAME[;machine=MACHINE;epoch=N[;begin][;key=KEY]]
 *   NAME;frozen[;flushed]
 * </pre>
 *
 * @param name without {@code ;}; empty for the server's default export
 * @param holder empty for an anonymous client
 * @param frozen whether to see the disk as it is at the time of opening; excludes a holder
 * @param flushed whether the frozen view must have every write that the owner has seen complete.
 *     After a restart, a server may lack some until the owner has repeated them and flushed
 */
public record ExportName(String name, Optional<Holder> holder, boolean frozen, boolean flushed) {
  /**
   * A metadata context without content, listed only by servers that fence. Clients add a holder to
   * the name only for such servers; others would take it for another export.
   */
  public static final String FENCE_CONTEXT = "vmft:fence";

  private static final Pattern TEXT =
      Pattern.compile(
          "([^;]*)(?:(;frozen(;flushed)?)"
              + "|;machine=([^;]*);epoch=(\\d{1,18})(;begin)?(?:;key=([0-9a-f]{32}))?)?");

  public ExportName {
    Objects.requireNonNull(name, "name");
    if (frozen && holder.isPresent()) {
      throw new IllegalArgumentException("export: expected a holder or a frozen view, found both");
    }
    if (flushed && !frozen) {
      throw new IllegalArgumentException("export: expected ';flushed' only after ';frozen'");
    }
  }

  public static ExportName of(String name, Optional<Holder> holder) {
    return new ExportName(name, holder, false, false);
  }

  public static ExportName frozen(String name, boolean flushed) {
    return new ExportName(name, Optional.empty(), true, flushed);
  }

  /**
   * @throws IllegalArgumentException if the text is not the name of an export
   * @throws SecurityException if the client is no replica of the machine that it names
   */
  public static ExportName parse(String text) {
    Matcher match = TEXT.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "export: expected NAME, NAME;frozen[;flushed] or"
              + " NAME;machine=MACHINE;epoch=N[;begin][;key=KEY], found '%s'"
                  .formatted(text.replaceFirst(";key=.*", ";key=…")));
    }
    boolean held = match.group(4) != null;
    return new ExportName(
        match.group(1),
        held
            ? Optional.of(
                new Holder(
                    new Term(
                        verified(match.group(4), match.group(7)), Long.parseLong(match.group(5))),
                    match.group(6) != null))
            : Optional.empty(),
        match.group(2) != null,
        match.group(3) != null);
  }

  private static MachineId verified(String machine, String key) {
    return MachineId.verified(
        machine, key == null ? new byte[0] : HexFormat.of().parseHex(key), Reader.DISK_SERVER);
  }

  /** The inverse of {@link #parse}. Contains the machine's key, so it must not be shown. */
  public String text() {
    return name
        + (frozen ? ";frozen" : "")
        + (flushed ? ";flushed" : "")
        + holder.map(ExportName::text).orElse("");
  }

  private static String text(Holder holder) {
    MachineId machine = holder.term().machine();
    return ";machine=%s;epoch=%d".formatted(machine, holder.term().number())
        + (holder.begins() ? ";begin" : "")
        + (machine.hasKey()
            ? ";key=" + HexFormat.of().formatHex(machine.keyFor(Reader.DISK_SERVER))
            : "");
  }

  /** Whether only a server that fences understands the name. */
  public boolean needsFence() {
    return frozen || holder.isPresent();
  }

  /** The name for reconnecting: a machine begins only once. */
  public ExportName begun() {
    return new ExportName(name, holder.map(Holder::begun), frozen, flushed);
  }
}
