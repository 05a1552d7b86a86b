package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import vmft.cluster.Await;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.DiskServer;
import vmft.cluster.VmftProcess;
import vmft.demo.linux.RecordClient.Progress;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Workload;
import vmft.replica.Facts.Topic;

/**
 * Clients whose records the guest stores on an ext4 file system. Afterwards the guest powers off,
 * and the disk is checked as it was at the fault and as it is now.
 */
final class RecordWorkload extends Workload {
  /** Several writers in the guest append to one file, each with its own fsync. */
  static final int CLIENTS = 3;

  /** The highest rate of each client, which is more than any disk can store. */
  private static final int MAX_WRITES_PER_SECOND = 10_000;

  private static final Duration SHELL_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POWER_OFF_TIMEOUT = Duration.ofSeconds(60);

  /** Kernel messages about a disk, a file system or a task in trouble. */
  private static final String COMPLAINTS = "error|abort|remounting|blocked for more|call trace";

  private static final Pattern COUNTED = Pattern.compile("complaints=(\\d+)");

  private final VmftProcess firstPrimary;
  private final DiskServer disk;
  private final ConsoleProcess console;
  private final Settings settings;
  private final Duration answerTimeout;
  private final List<RecordClient> clients = new ArrayList<>();

  private long diskGoneNanos;
  private long diskBackNanos;

  /** The disk at the fault, and what clients had been told by then. */
  private Ext4Image crashImage;

  private List<Progress> crashProgress;
  private DiskContent finalContent;

  /**
   * Options of the run.
   *
   * @param dataFolder folder on the disk that the guest mounts as /data
   * @param diskAwaySeconds how long the disk server is down before the fault; null for not at all
   */
  record Settings(String dataFolder, long seed, Integer diskAwaySeconds) {}

  RecordWorkload(
      VmftProcess firstPrimary,
      DiskServer disk,
      ConsoleProcess console,
      InetSocketAddress address,
      Settings settings)
      throws InterruptedException {
    this.firstPrimary = firstPrimary;
    this.disk = disk;
    this.console = console;
    this.settings = settings;
    int away = settings.diskAwaySeconds() == null ? 0 : settings.diskAwaySeconds();
    this.answerTimeout = Duration.ofSeconds(60L + away);
    for (int number = 0; number < CLIENTS; number++) {
      int client = number;
      Await.Attempt<RecordClient> open =
          () -> new RecordClient(address, answerTimeout, client, settings.seed(), answers());
      clients.add(threads.keep(GuestClient.connect(LinuxBoot.SERVER_START, open)));
    }
  }

  @Override
  public void start(LiveView view) throws IOException, InterruptedException {
    clients.forEach(client -> threads.start(MAX_WRITES_PER_SECOND, client::request));
    if (settings.diskAwaySeconds() != null) {
      view.showUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(2));
      view.announce("--> killed the disk server (kill -9)");
      diskGoneNanos = System.nanoTime();
      disk.process().kill();
      view.showUntil(diskGoneNanos + TimeUnit.SECONDS.toNanos(settings.diskAwaySeconds()));
      disk.restart();
      diskBackNanos = System.nanoTime();
      view.announce("<-- the disk server is back");
    }
  }

  /** Copies the disk as the dead replica left it; the survivor cannot write meanwhile. */
  @Override
  public void afterFault(Fault fault) throws IOException, InterruptedException {
    if (fault.kills()) {
      disk.process().freeze();
      try {
        // Whatever was acknowledged by now was on the disk before the server froze.
        crashProgress = progress();
        Path copy = disk.image().resolveSibling("disk-at-the-fault.img");
        crashImage = new Ext4Image(disk.image()).copyTo(copy);
      } finally {
        disk.process().thaw();
      }
    }
  }

  @Override
  public void finish(Incident incident, Proof proof) throws IOException, InterruptedException {
    checkConnections(proof);
    if (settings.diskAwaySeconds() != null) {
      checkDiskOutage(incident, proof);
    }
    checkKernel(proof);
    console.type("poweroff");
    proof.checkExit(
        incident.survivor(), POWER_OFF_TIMEOUT, "the guest unmounted its disk and powered off");
    if (crashImage != null) {
      checkDisk("at the failure", crashImage, crashImage.recover(), crashProgress, proof);
    }
    Ext4Image image = new Ext4Image(disk.image());
    finalContent = checkDisk("after power-off", image, image.check(), progress(), proof);
  }

  private List<Progress> progress() {
    return clients.stream().map(RecordClient::progress).toList();
  }

  private void checkConnections(Proof proof) throws InterruptedException {
    threads.stop(answerTimeout.plusSeconds(5));
    int count = answers().count();
    proof.checkNo(
        count > 0 ? threads.broken() : "no record was acknowledged",
        "every client's TCP connection survived",
        "%d connections, %d records acknowledged".formatted(CLIENTS, count));
  }

  private void checkDiskOutage(Incident incident, Proof proof) {
    boolean continued = answers().since(diskBackNanos).findFirst().isPresent();
    boolean reported =
        firstPrimary.events().stream()
            .filter(event -> event.atMicros() >= incident.toMicros(diskGoneNanos))
            .anyMatch(event -> event.facts().topic() == Topic.DISK_STALLED);
    proof.check(
        continued && reported,
        "the machine reported the missing disk, waited, and continued",
        "disk away for %.1f s, longest pause %.1f s%s%s"
            .formatted(
                (diskBackNanos - diskGoneNanos) / 1e9,
                answers().longestPauseMillis(diskGoneNanos) / 1e3,
                reported ? "" : "; not reported",
                continued ? "" : "; nothing acknowledged afterwards"));
  }

  private void checkKernel(Proof proof) throws IOException, InterruptedException {
    Optional<String> complaints =
        console.ask(
            "echo complaints=$(dmesg | grep -ciE '" + COMPLAINTS + "')", COUNTED, SHELL_TIMEOUT);
    proof.check(
        complaints.equals(Optional.of("0")),
        "the guest's kernel saw no error",
        complaints
            .map(count -> count + " complaints in dmesg")
            .orElse("the shell at the console does not answer"));
  }

  private DiskContent checkDisk(
      String when,
      Ext4Image image,
      Ext4Image.Condition condition,
      List<Progress> progress,
      Proof proof)
      throws IOException, InterruptedException {
    proof.check(condition.clean(), when + ", the file system is clean", condition.summary());
    DiskContent content = DiskContent.read(image, settings.dataFolder(), settings.seed(), progress);
    long acknowledged = progress.stream().mapToLong(Progress::acknowledged).sum();
    proof.checkNo(
        content.recordFault(),
        when + ", every acknowledged record is on the disk, complete and in order",
        "%d acknowledged, %d found".formatted(acknowledged, content.records()));
    proof.check(
        content.damagedFile().isEmpty() && content.files() > 0,
        when + ", every synced and renamed file is complete",
        content.damagedFile().isEmpty()
            ? "%d files, round %d".formatted(content.files(), content.round())
            : content.damagedFile() + " is not");
    return content;
  }

  @Override
  public String unit() {
    return "records";
  }

  @Override
  public Map<String, Number> figures() {
    return Map.of("churnRounds", finalContent.round());
  }
}
