package vmft.demo.scenario;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import vmft.cli.JavaCommand;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.Failure;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.picture.PictureData.Check;

/**
 * A demo or soak test on hosts as operators run them. It has four parts: its {@linkplain #site
 * hosts}, a {@linkplain #start workload}, its {@link #faults}, and the {@linkplain #claim proof}.
 * If the hosts need a lab, the command builds its guests and then starts one.
 */
public abstract class Preset extends Demo {
  /** The clone of vmft. */
  protected static final Path HOME = Path.of(System.getenv().getOrDefault("VMFT_HOME", "."));

  /** The hosts, from {@link #start} on. */
  protected HostGroup hosts;

  /** What {@code --json} prints beside the checks. */
  protected final Map<String, Object> figures = new LinkedHashMap<>();

  private final Deque<AutoCloseable> clients = new ArrayDeque<>();

  private record Results(
      boolean verdict, List<Check> checks, @JsonIgnore Map<String, Object> moreFields)
      implements Result {}

  protected abstract HostGroup.Site site();

  protected List<String> hostNames() {
    return HostGroup.NAMES;
  }

  /** The options of {@code tools/lab up}. */
  protected List<String> labOptions() {
    return List.of("--fast");
  }

  /** Builds what needs a mirror. It runs again in the lab, where it finds everything cached. */
  protected void buildGuests() throws IOException, InterruptedException {}

  /** Starts the hosts and their machines, and returns the clients. */
  protected abstract FaultLoop.Clients start() throws IOException, InterruptedException;

  protected abstract Faults faults();

  /** Says what the run proves if all checks pass. It may add checks and {@link #figures}. */
  protected abstract String claim(Proof proof) throws IOException, InterruptedException;

  /** Commands with which users can look further. */
  protected List<String> nextSteps() {
    return List.of();
  }

  /** Closes a client before the hosts lose their power. */
  protected final <T extends AutoCloseable> T keep(T client) {
    clients.push(client);
    return client;
  }

  @Override
  public final Integer call() throws InterruptedException {
    checkOptions();
    try {
      buildGuests();
    } catch (IOException e) {
      String advice =
          Lab.isPresent() ? "; a lab reaches no mirror, so type the command without tools/lab" : "";
      throw new VmftException(
          Failure.MISSING, "cannot build the guests: " + e.getMessage() + advice, e);
    }
    return site().isLab() && !Lab.isPresent() ? repeatInLab() : super.call();
  }

  private int repeatInLab() throws InterruptedException {
    List<String> lab =
        Programs.concat(
            List.of("setpriv", "--pdeathsig", "KILL", HOME + "/tools/lab", "up"), labOptions());
    List<String> arguments = spec.root().commandLine().getParseResult().originalArgs();
    try {
      return new ProcessBuilder(Programs.concat(lab, JavaCommand.of(List.of(), arguments)))
          .inheritIO()
          .start()
          .waitFor();
    } catch (IOException e) {
      throw new VmftException(Failure.MISSING, "cannot start tools/lab: " + e.getMessage(), e);
    }
  }

  @Override
  protected final Result run() throws IOException, InterruptedException {
    try (HostGroup group = new HostGroup(folder, site(), hostNames());
        Closeable _ = this::closeClients) {
      hosts = group;
      FaultLoop.Clients workload = start();
      Proof proof = FaultLoop.run(workload, faults(), screen);
      boolean proved = screen.conclude(proof, claim(proof));
      if (!nextSteps().isEmpty()) {
        screen.nextSteps(nextSteps().toArray(String[]::new));
      }
      return new Results(proved, proof.checks(), figures);
    }
  }

  private void closeClients() throws IOException {
    try {
      while (!clients.isEmpty()) {
        clients.pop().close();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      throw new IOException("cannot close a client: " + e.getMessage(), e);
    }
  }

  /** Caches what {@code up} needs for these options {@code --package=NAME}. */
  protected static void installPackages(List<String> options)
      throws IOException, InterruptedException {
    List<String> install =
        List.of(
            HOME + "/vmft", "image", "--parts", "--install", "--arch=amd64", "--package=busybox");
    Programs.output(new ProcessBuilder(Programs.concat(install, options)));
  }

  /** This release, with this user's downloads although each host has its own home folder. */
  protected static UnaryOperator<List<String>> withOwnCache() {
    List<String> env =
        List.of("env", "XDG_CACHE_HOME=" + UserFolders.cache(System.getenv()).getParent());
    return arguments -> Programs.concat(env, HostGroup.withJava().apply(arguments));
  }
}
