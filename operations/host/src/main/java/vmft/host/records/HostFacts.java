package vmft.host.records;

import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.core.TimeLimit;
import vmft.tas.Transaction;

/**
 * What {@code vmft host} says about its host, every few seconds.
 *
 * @param votes whether its part of the arbiter runs
 * @param witness whether it only votes
 * @param draining whether it gives its machines to other hosts
 * @param freeMiB memory for further replicas, rounded so that it seldom changes
 * @param gateway where replicas connect to the ports that it publishes
 * @param setAside how many copies of machines it has set aside
 * @param disk empty if the record does not say
 * @param arbiterDiskSick whether that is why it does not vote
 * @param filesPort where it offers the files of machines that do not run, beside its gateway; 0 if
 *     it neither offers nor fetches any
 * @param addresses whether its replicas can have an address without a bridge
 * @param hasClone whether another computer runs under its name
 * @param amd64 whether it can run such machines
 * @param release without its commit; empty for 1.3, whose part of the arbiter skips transactions
 * @param ports which ones it publishes
 */
public record HostFacts(
    boolean votes,
    boolean witness,
    boolean draining,
    long freeMiB,
    Optional<HostAndPort> gateway,
    long setAside,
    Optional<HostDisk> disk,
    boolean arbiterDiskSick,
    int filesPort,
    boolean addresses,
    boolean hasClone,
    boolean amd64,
    String release,
    OpenPorts ports) {
  /** How often a host repeats its record. */
  public static final Duration PERIOD = Duration.ofSeconds(2);

  /** A host that has missed about three repetitions counts as dead. */
  public static final Duration DEAD = TimeLimit.ofSeconds(7);

  private static final int MAX_PORT = 65_535;

  String text() {
    Fields fields =
        Fields.of("host")
            .put("votes", votes)
            .put("witness", witness ? true : "")
            .put("draining", draining)
            .put("free", freeMiB)
            .put("gateway", gateway.map(HostAndPort::toString).orElse(""))
            .put("aside", setAside == 0 ? "" : setAside)
            .put("arbiter", arbiterDiskSick ? "sick" : "")
            .put("clone", hasClone ? 1 : "")
            .put("amd64", amd64 ? "yes" : "no")
            .put(Transaction.RELEASE_FIELD, release)
            .put("files", filesPort == 0 ? "" : filesPort)
            .put("addresses", addresses ? "yes" : "denied");
    disk.ifPresent(it -> it.addTo(fields));
    ports.addTo(fields);
    return fields.toString();
  }

  static HostFacts parse(String text) {
    Fields fields = Fields.parse(text);
    return new HostFacts(
        fields.flag("votes"),
        fields.flag("witness"),
        fields.flag("draining"),
        fields.number("free"),
        Fields.address(fields.get("gateway")),
        fields.number("aside"),
        HostDisk.parse(fields),
        !fields.get("arbiter").isEmpty(),
        fields.number("files") > MAX_PORT ? 0 : (int) fields.number("files"),
        fields.get("addresses").equals("yes"),
        fields.number("clone") > 0,
        fields.get("amd64").equals("yes"),
        fields.get(Transaction.RELEASE_FIELD),
        OpenPorts.parse(fields));
  }
}
