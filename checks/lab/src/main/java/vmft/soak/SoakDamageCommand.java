package vmft.soak;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.FilesOfHost;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.core.Subprocess;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;
import vmft.host.commands.Checkup;
import vmft.host.records.Finding;
import vmft.host.records.MachineRecord;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.volume.Layout;

/** {@code vmft soak damage}: PostgreSQL under pgbench, on disks that flip bits. */
@Command(
    name = "damage",
    description = {
      "Flip bits in both copies of a volume under PostgreSQL and pgbench, between takeovers and"
          + " drains. No transaction may fail, and a scrub must make the copies equal.",
      ""
    },
    footer = {"", "It starts a lab."})
public final class SoakDamageCommand extends Preset implements FaultLoop.Clients {
  private static final int BLOCKS_IN_ROUND = 25;

  @Option(
      names = "--blocks",
      paramLabel = "N",
      defaultValue = "200",
      description = "Number of blocks to damage (default ${DEFAULT-VALUE}).")
  private int blocks;

  /** No block is damaged twice, so one copy of each stays intact. */
  private final Set<Long> damaged = new HashSet<>();

  private final List<Pgbench> clients = new ArrayList<>();
  private Path guest;

  private Database database;

  @Override
  protected void checkOptions() {
    Ranges.require("--blocks", blocks, 1, 5000);
    guest = Database.requireGuest();
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    screen.line(
        hosts.startAll().up("a", Database.machine(guest, Database.VOLUME, Database.PUBLISH)));
    database = Database.on(hosts, () -> new HostAndPort("a", Database.PORT));
    for (String host : HostGroup.NAMES) {
      clients.add(database.load(new HostAndPort(host, Database.PORT), 1));
    }
    return this;
  }

  @Override
  protected Faults faults() {
    return new Faults(_ -> damaged.size() < blocks, this::strike);
  }

  @Override
  protected String claim(Proof proof) {
    figures.put("blocks", damaged.size());
    return "%d damaged blocks did no harm.".formatted(damaged.size());
  }

  private String strike(int round) throws IOException, InterruptedException {
    Checkup before = hosts.awaitProtection();
    MachineRecord machine = before.machine();
    List<String> pair = List.of(machine.holder().host(), machine.backup().orElseThrow().host());
    for (int left = Math.min(BLOCKS_IN_ROUND, blocks - damaged.size()); left > 0; left--) {
      damage(new FilesOfHost(hosts, pair.get(random.nextInt(2))).volume(machine));
    }
    // In every other round the damage stays unnoticed until the pair changes.
    boolean reads = round / 2 % 2 == 0;
    if (reads) {
      database.readTablesFromDisk();
    }
    Checkup now = hosts.awaitProtection();
    String host = round % 2 == 0 ? pair.get(random.nextInt(2)) : now.machine().holder().host();
    if (round % 2 == 0) {
      hosts.type(host, "host", "drain");
      hosts.awaitProtection();
      hosts.type(host, "host", "drain", "--cancel");
    } else {
      HostFault.KILL.strike(hosts, host, now, random);
      hosts.awaitHolder(Database.NAME, "no takeover", it -> it.term() > now.machine().term());
    }
    hosts.awaitProtection();
    for (Pgbench client : clients) {
      client.awaitCommits();
    }
    return "%d blocks are damaged%s; %s %s"
        .formatted(
            damaged.size(),
            reads ? ", and the guest reads its tables" : "",
            host,
            round % 2 == 0 ? "drains" : HostFault.KILL.text);
  }

  /** Chooses a block that has data. */
  private void damage(Path image) throws IOException {
    try (BlockStore file = FileStore.peek(image)) {
      ByteBuffer block = ByteBuffer.allocate(Layout.BLOCK_BYTES);
      long offset;
      do {
        offset = random.nextLong(file.bytes() / Layout.BLOCK_BYTES) * Layout.BLOCK_BYTES;
        file.read(offset, block.clear());
      } while (FileStore.isZero(block.flip()) || !damaged.add(offset));
      FilesOfHost.flipBit(image, offset + random.nextInt(Layout.BLOCK_BYTES));
    }
  }

  @Override
  public void check(Proof proof) {
    proof.checkNo(
        Pgbench.firstBroken(clients), "no transaction failed", clients.size() + " connections");
  }

  @Override
  public void audit(Proof proof) throws IOException, InterruptedException {
    hosts.awaitProtection();
    Subprocess.Outcome scrub =
        Programs.attempt(hosts.command("c", List.of("disk", "verify", Database.NAME)));
    screen.line(scrub.text());
    proof.check(
        scrub.exitCode() == 0, "a scrub leaves no damage", repairs() + " blocks were repaired");
    database.stop();
    check(proof);

    hosts.type("a", "stop", Database.NAME);
    MachineRecord stopped =
        hosts
            .awaitFleet("no second copy", it -> it.machine(Database.NAME).keepers().size() == 2)
            .machine(Database.NAME);
    List<String> keepers = stopped.keepers();
    long difference =
        Files.mismatch(
            new FilesOfHost(hosts, keepers.get(0)).volume(stopped),
            new FilesOfHost(hosts, keepers.get(1)).volume(stopped));
    proof.check(
        difference < 0,
        "both volumes are equal",
        difference < 0 ? "on " + keepers : "they differ at byte " + difference);

    // After a boot, the guest has nothing in its cache.
    hosts.up(keepers.get(0), List.of(Database.NAME, "--new", "--discard-memory"));
    database.audit(proof);
    database.checkFiles(proof);
  }

  private long repairs() throws IOException {
    long count = 0;
    for (String host : HostGroup.NAMES) {
      for (Finding it : new FilesOfHost(hosts, host).findings()) {
        count += it.kind() == Finding.Kind.REPAIRED ? it.count() : 0;
      }
    }
    return count;
  }
}
