package vmft.service.guest;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Processor;
import vmft.service.Progress;
import vmft.service.Service;

/** Finds programs of the host that a service cannot run. In the guest, they would give riddles. */
public final class CopiedPrograms {
  /** An ELF file's header, up to its processor. */
  private static final int ELF_START_BYTES = 20;

  private static final Map<Processor, String> HEADERS =
      Map.of(Processor.RISCV64, "7f454c4602.*f300", Processor.AMD64, "7f454c4602.*3e00");

  private static final String I386_HEADER = "7f454c4601.*0300";

  /** A mounted folder may be a database with millions of files. */
  private static final int MAX_FILES = 20_000;

  private CopiedPrograms() {}

  /** The processors of all programs that {@code --copy} brings. */
  public static Set<Processor> processors(Application application) {
    Set<Processor> found = EnumSet.noneOf(Processor.class);
    for (Service service : application.services()) {
      for (Mount mount : service.mounts()) {
        if (mount instanceof Mount.Copy copy) {
          try (Stream<Path> files = Files.walk(copy.source().toRealPath())) {
            files
                .filter(it ->
                    Files.isRegularFile(it, LinkOption.NOFOLLOW_LINKS) && Files.isExecutable(it))
                .forEach(it -> processorOf(startOf(it)).ifPresent(found::add));
          } catch (IOException | UncheckedIOException e) {
            // Packing the files reports what is missing or unreadable.
          }
        }
      }
    }
    return found;
  }

  /**
   * Refuses the service's command, and warns about the first other program in each mount.
   *
   * @param runnable the architectures of the machine and of its translator
   */
  static void check(Service service, Set<Processor> runnable, Progress progress) {
    Optional<Path> command =
        service.launch().entrypoint().or(service.launch()::command).stream()
            .flatMap(List::stream)
            .findFirst()
            .map(Path::of);
    for (Mount mount : service.mounts()) {
      Path source = CopiedLinks.sourceOf(mount).orElse(null);
      if (source == null) {
        continue;
      }
      Path target = Path.of(mount.target());
      command
          .filter(it -> it.startsWith(target))
          .map(it -> source.resolve(target.relativize(it)))
          .flatMap(it -> problem(it, runnable, true))
          .ifPresent(it -> {
            throw VmftException.badInput("%s", it);
          });
      try (Stream<Path> files = Files.walk(source)) {
        files
            .limit(MAX_FILES)
            .filter(Files::isExecutable)
            .flatMap(it -> problem(it, runnable, false).stream())
            .findFirst()
            .ifPresent(it -> progress.note("WARNING: " + it));
      } catch (IOException | UncheckedIOException e) {
        // Packing the files reports what is missing or unreadable.
      }
    }
  }

  /** A package may have programs for many processors, so only a command must have a known one. */
  private static Optional<String> problem(Path file, Set<Processor> runnable, boolean isCommand) {
    String start = Files.isRegularFile(file) ? startOf(file) : "";
    if (start.matches(I386_HEADER)) {
      return Optional.of(
          "%s is a 32-bit program for i386, which no machine runs; get its 64-bit build"
              .formatted(Names.printable(file.toString())));
    }
    Optional<Processor> found = processorOf(start);
    if (found.isPresent()
        ? runnable.contains(found.get())
        : !isCommand || !start.startsWith("7f454c46")) {
      return Optional.empty();
    }
    return Optional.of(
        "%s is built for %s, and the machine needs %s; build it for that%s"
            .formatted(
                Names.printable(file.toString()),
                found.map(Processor::toString).orElse("another processor"),
                Collections.min(runnable).platform(),
                found.map(it -> ", or use --arch " + it).orElse("")));
  }

  private static Optional<Processor> processorOf(String start) {
    return Stream.of(Processor.values()).filter(it -> start.matches(HEADERS.get(it))).findFirst();
  }

  private static String startOf(Path file) {
    try (InputStream content = Files.newInputStream(file)) {
      return HexFormat.of().formatHex(content.readNBytes(ELF_START_BYTES));
    } catch (IOException e) {
      return ""; // packing reports it
    }
  }
}
