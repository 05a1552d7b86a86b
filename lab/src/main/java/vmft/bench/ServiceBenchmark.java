package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import vmft.bench.Contender.Kind;
import vmft.bench.Section.Figure;
import vmft.bench.Service.Load;
import vmft.cluster.ClusterException;

/**
 * The throughput of a service in a guest, compared with the same packages on the host. Each run has
 * a new server, because an idle protected machine would take CPU time from the others.
 */
final class ServiceBenchmark {
  private static final long SECONDS = 3;

  /** vmft's own code, which the JVM compiles under load, needs the longest. */
  private static final Duration WARM_UP = Duration.ofSeconds(8);

  private final Workbench bench;
  private final Lineup lineup;
  private final Service service;
  private final NativePackages packages;
  private final List<Contender> contenders;
  private final Comparison rates = new Comparison();
  private final List<String> notes = new ArrayList<>();

  ServiceBenchmark(Workbench bench, Lineup lineup, Service service, NativePackages packages) {
    this.bench = bench;
    this.lineup = lineup;
    this.service = service;
    this.packages = packages;
    contenders = lineup.contenders(Kind.UNPROTECTED, Kind.PROTECTED);
  }

  /** One section for each load. */
  List<Section> measure(boolean quick) throws IOException, InterruptedException {
    notes.addAll(lineup.notes(packages));
    lineup.takeTurns(
        contenders,
        step -> bench.progress(service.lowerCase() + ", " + step),
        contender -> run(contender, quick));
    return service.loads().stream()
        .map(load -> new Section("Services: " + load.name(), load.what(), figures(load), notes))
        .toList();
  }

  private void run(Contender contender, boolean quick) throws IOException, InterruptedException {
    try (Server server = new Server(bench, contender, service, packages)) {
      server.prepare();
      List<Load> loads = new ArrayList<>(service.loads());
      if (!quick) {
        warmUp(server, contender.kind(), loads);
      }
      for (Load load : List.copyOf(loads)) {
        measure(server, contender.kind(), load, SECONDS, loads)
            .ifPresent(rate -> rates.add(contender, load.name(), rate));
      }
    }
  }

  private void warmUp(Server server, Kind kind, List<Load> loads)
      throws IOException, InterruptedException {
    long end =
        System.nanoTime() + (kind == Kind.NATIVE || kind == Kind.QEMU ? 0 : WARM_UP.toNanos());
    do {
      for (Load load : List.copyOf(loads)) {
        var unused = measure(server, kind, load, 2, loads);
      }
    } while (System.nanoTime() < end);
  }

  /**
   * A client that fails with QEMU must not cost the other figures.
   *
   * @param remaining loses that load then
   */
  private OptionalDouble measure(
      Server server, Kind kind, Load load, long seconds, List<Load> remaining)
      throws IOException, InterruptedException {
    try {
      return OptionalDouble.of(server.measure(load, seconds));
    } catch (ClusterException e) {
      if (kind != Kind.QEMU) {
        throw e;
      }
      notes.add("%s has no figure for QEMU, where its client has failed".formatted(load.name()));
      remaining.remove(load);
      return OptionalDouble.empty();
    }
  }

  private List<Figure> figures(Load load) {
    List<Contender> measured =
        contenders.stream().filter(it -> rates.has(it, load.name())).toList();
    List<Figure> figures = new ArrayList<>();
    for (Contender contender : measured) {
      figures.add(Figure.of(contender.name(), "1/s", rates.values(contender, load.name())));
    }
    for (Contender contender : measured) {
      if (contender.kind() != Kind.NATIVE) {
        figures.add(rates.ratio(contender, lineup.host(), load.name()));
      }
      double goal = contender.kind() == Kind.PROTECTED ? load.goal() : 1;
      lineup
          .counterpart(contender)
          .ifPresent(
              other -> figures.add(rates.ratio(contender, other, load.name()).atLeast(goal)));
    }
    return figures;
  }
}
