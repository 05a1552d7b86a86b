package vmft.service.guest;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.ArchitectureChoice;
import vmft.service.Processor;
import vmft.service.Progress;
import vmft.service.Refusals;
import vmft.service.Service;
import vmft.service.image.Image;
import vmft.service.image.ImageBuilder;
import vmft.service.image.ImageStore;

/**
 * The container images of an application, and the architecture that they lead to.
 *
 * @param images by service; those of packages have none yet
 * @param allHaveAmd64 whether each service could have an image for amd64
 */
record ServiceImages(ArchitectureChoice choice, Map<String, Image> images, boolean allHaveAmd64) {
  /** The services that run translated. */
  List<String> translated() {
    return images.keySet().stream()
        .filter(it -> images.get(it).processor() != choice.processor())
        .toList();
  }

  /** Fetches and builds them, and starts again whenever one changes the choice. */
  static ServiceImages gather(
      Application application, ArchitectureChoice first, BuildCache cache, Progress progress)
      throws InterruptedException {
    Gathering gathering = new Gathering(application, cache, progress);
    ServiceImages found = gathering.attempt(first);
    for (ArchitectureChoice tried = first; !found.choice.equals(tried); ) {
      tried = found.choice;
      found = gathering.attempt(tried);
    }
    return found;
  }

  private static final class Gathering {
    private record Wish(Service.Source source, Processor processor) {}

    private final Application application;
    private final BuildCache cache;
    private final Progress progress;

    /**
     * The images that have been obtained, so that a second attempt repeats no download and no
     * build.
     */
    private final Map<Wish, Image> had = new HashMap<>();

    Gathering(Application application, BuildCache cache, Progress progress) {
      this.application = application;
      this.cache = cache;
      this.progress = progress;
    }

    /**
     * Ends early with another choice. Names all images that are missing at once. Builds come last,
     * because they take long.
     */
    ServiceImages attempt(ArchitectureChoice choice) throws InterruptedException {
      Map<String, Image> images = new LinkedHashMap<>();
      boolean allHaveAmd64 = true;
      for (Class<?> kind : List.of(Service.Container.class, Service.Build.class)) {
        Refusals refusals = new Refusals();
        for (Service service : application.services()) {
          if (!kind.isInstance(service.source())) {
            continue;
          }
          try {
            ImageStore store = storeFor(service.source(), choice.processor());
            Image image = imageOf(service.source(), store, choice);
            ArchitectureChoice next =
                image.processor() == choice.processor()
                    ? choice
                    : choice.without(
                        application.routed() ? "service " + service.name() : "the service");
            if (!next.equals(choice)) {
              return new ServiceImages(next, Map.of(), false);
            }
            images.put(service.name(), image);
            allHaveAmd64 &= kind == Service.Build.class || store.hasAmd64(image);
          } catch (VmftException e) {
            refusals.add(e);
            // The next one would wait or fail in the same way.
            if (e.failure() != Failure.BAD_INPUT || kind == Service.Build.class) {
              break;
            }
          }
        }
        refusals.requireNone(progress);
      }
      return new ServiceImages(choice, images, allHaveAmd64);
    }

    /**
     * Returns the store that fetches a source for its preferred architecture. On riscv64, a
     * platform does not make an image translated that need not be.
     */
    private ImageStore storeFor(Service.Source source, Processor machine) {
      Processor preferred =
          machine == Processor.RISCV64 && source instanceof Service.Container
              ? machine
              : source.platform().orElse(machine);
      return new ImageStore(cache.folder(), cache.work(), progress, preferred);
    }

    private Image imageOf(Service.Source source, ImageStore store, ArchitectureChoice choice)
        throws InterruptedException {
      Wish wish = new Wish(source, store.preferred());
      if (!had.containsKey(wish)) {
        Image image =
            source instanceof Service.Build build
                ? new ImageBuilder(
                        cache.folder().resolve("built"), cache.work(), System.getenv(), progress)
                    .build(
                        build,
                        store,
                        store.preferred() == Processor.RISCV64
                            || (source.platform().isEmpty()
                                && choice.kind() == ArchitectureChoice.Kind.PREFERRED))
                : store.fetch((Service.Container) source);
        had.put(wish, image);
        had.put(new Wish(source, image.processor()), image);
      }
      return had.get(wish);
    }
  }
}
