package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import vmft.bench.Contender.Kind;
import vmft.bench.Section.Figure;
import vmft.bench.Service.Load;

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

  ServiceBenchmark(Workbench bench, Lineup lineup, Service service, NativePackages packages) {
    this.bench = bench;
    this.lineup = lineup;
    this.service = service;
    this.packages = packages;
    contenders = lineup.contenders(Kind.UNPROTECTED, Kind.PROTECTED);
  }

  /** One section for each load. */
  List<Section> measure(boolean quick) throws IOException, InterruptedException {
    List<String> notes = lineup.notes(packages);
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
      if (!quick) {
        warmUp(server, contender.kind());
      }
      for (Load load : service.loads()) {
        rates.add(contender, load.name(), server.measure(load, SECONDS));
      }
    }
  }

  private void warmUp(Server server, Kind kind) throws IOException, InterruptedException {
    long end =
        System.nanoTime() + (kind == Kind.NATIVE || kind == Kind.QEMU ? 0 : WARM_UP.toNanos());
    do {
      for (Load load : service.loads()) {
        var unused = server.measure(load, 2);
      }
    } while (System.nanoTime() < end);
  }

  private List<Figure> figures(Load load) {
    List<Figure> figures = new ArrayList<>();
    for (Contender contender : contenders) {
      figures.add(Figure.of(contender.name(), "1/s", rates.values(contender, load.name())));
    }
    for (Contender contender : contenders) {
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
