package vmft.host.records;

import java.util.Optional;
import vmft.channel.HostAndPort;

/**
 * What a backup says once it could take over. It repeats that every few seconds. The record stays
 * true until the next term, and beyond that while claims name this backup as their heir. The second
 * of the {@link vmft.host.decisions.Keepers} writes the same record once, without an address.
 *
 * @param copy its disk, which has every flushed write that a client may have heard of
 * @param store id of its store, which has the log of every output; empty if it has none
 * @param replica its id; empty if it has none, or is a keeper
 */
public record BackupRecord(
    String host, Optional<HostAndPort> address, Optional<Copy> copy, String store, String replica) {
  /** Creates a record without the replica's id. */
  public BackupRecord(
      String host, Optional<HostAndPort> address, Optional<Copy> copy, String store) {
    this(host, address, copy, store, "");
  }

  /** Creates the record for a machine that is not durable. */
  public BackupRecord(String host, Optional<HostAndPort> address, Optional<Copy> copy) {
    this(host, address, copy, "");
  }

  String text() {
    return Fields.of("backup")
        .put("host", host)
        .put("at", address.map(HostAndPort::toString).orElse(""))
        .put("copy", copy.map(Copy::toString).orElse(""))
        .put("store", store)
        .put("id", replica)
        .toString();
  }

  static BackupRecord parse(String text) {
    Fields fields = Fields.parse(text);
    return new BackupRecord(
        fields.get("host"),
        Fields.address(fields.get("at")),
        Copy.parse(fields.get("copy")),
        fields.get("store"),
        fields.get("id"));
  }
}
