package vmft.service.guest;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.service.Amendment;
import vmft.service.Application;
import vmft.service.Launch;
import vmft.service.Lifecycle;
import vmft.service.Mount;
import vmft.service.Processor;
import vmft.service.Service;
import vmft.service.image.Image;

/**
 * All that the services of a machine are made of, except the bytes of their files. The volume keeps
 * it in JSON, so any host can change one part, and make the same settings of the rest.
 *
 * @param images by service. Their layers have no files
 * @param files what the host of {@code up} had at the paths that the services mount
 */
public record Release(
    Application application,
    Map<String, Image> images,
    Map<String, Map<Parts.Question, String>> files) {
  /** The arguments of a build are secrets that a guest does not need. */
  static Release of(Application application, Map<String, Image> images, Parts parts) {
    List<Service> services =
        application.services().stream()
            .map(it ->
                it.source() instanceof Service.Build build
                    ? it.with(
                        new Service.Build(
                            "", Optional.empty(), List.of(), build.platform(), build.origin()),
                        it.launch(),
                        it.mounts())
                    : it)
            .toList();
    return new Release(application.withServices(services), new TreeMap<>(images), parts.answers());
  }

  /** Parses a release. Returns empty if a guest has sent something else. */
  public static Optional<Release> parse(String json) {
    try {
      JsonNode tree = Json.MAPPER.readTree(json);
      Release release =
          tree.has("application")
              ? Json.MAPPER.treeToValue(tree, Release.class)
              : SingleServiceFormat.read(tree);
      var _ = release.settings();
      return Optional.of(release)
          .filter(it -> it.imageNames().matches("([\\w.-]{1,64}=[!-~]{1,1000}( |$)){1,16}"));
    } catch (RuntimeException _) {
      return Optional.empty();
    }
  }

  /** Returns the files that a guest would get, for a comparison. */
  Map<String, String> settings() {
    Parts parts = new Parts(files, _ -> false, _ -> {});
    return new Settings("", Processor.AMD64, application, images, parts, Map.of()).files();
  }

  /** A word {@code SERVICE=IMAGE} for each service. */
  public String imageNames() {
    return imageNames(application, images);
  }

  static String imageNames(Application application, Map<String, Image> images) {
    return application.services().stream()
        .map(it -> it.name() + "=" + Plan.imageOf(it, images.get(it.name())))
        .collect(Collectors.joining(" "));
  }

  /** Whether {@link #imageNames}, which a guest cannot forge, have the source of a service. */
  public boolean hasSourceIn(String described, String service) {
    String word = service + "=" + Plan.sourceOf(application.service(service).source()) + "@";
    return Stream.of(described.split(" ")).anyMatch(it -> it.startsWith(word));
  }

  /**
   * The options of a single service that a later command must not drop unasked, one on each line.
   */
  String namedOptions() {
    Service service = application.service(Application.ONLY);
    Launch launch = service.launch();
    return Stream.of(
            launch.environment().keySet().stream().sorted().map(it -> "--env " + it),
            service.mounts().stream().map(it -> "--copy to " + it.target()),
            launch.user().map(_ -> "--user").stream(),
            launch.command().map(_ -> "a command").stream())
        .flatMap(it -> it)
        .map(it -> it.replace('\n', ' ') + "\n")
        .collect(Collectors.joining());
  }

  /**
   * Returns this release with one service as an older one has it. The ports stay.
   *
   * @throws VmftException if the service could not run among the others
   */
  public Release withServiceOf(Release older, String name) {
    Service present = application.service(name);
    List<Service> services = new ArrayList<>();
    Map<String, Image> nextImages = new TreeMap<>(images);
    Map<String, Map<Parts.Question, String>> nextFiles = new TreeMap<>(older.files);
    nextFiles.putAll(files);
    for (Service service : application.services()) {
      if (!Amendment.isCopy(service, present) || !older.images.containsKey(service.name())) {
        services.add(service);
        continue;
      }
      Service old = older.application.service(service.name());
      for (Lifecycle.Dependency dependency : old.lifecycle().dependencies()) {
        if (services.stream().noneMatch(it -> it.name().equals(dependency.service()))) {
          throw VmftException.badInput(
              "the earlier %s depends on %s, which no longer starts before it; leave --service out",
              name, dependency.service());
        }
      }
      services.add(old);
      nextImages.put(old.name(), older.images.get(old.name()));
      older.sourcesOf(old).forEach(it -> nextFiles.put(it, older.files.get(it)));
    }
    return new Release(application.withServices(services), nextImages, nextFiles);
  }

  /** The paths among {@link #files} that a service mounts. */
  private Stream<String> sourcesOf(Service service) {
    return service.mounts().stream()
        .flatMap(it -> CopiedLinks.sourceOf(it).stream())
        .map(Object::toString)
        .filter(files::containsKey);
  }

  /**
   * What a mount shows of the host: the answers about its source, or about a folder around that.
   */
  List<Map<Parts.Question, String>> contentOf(Mount mount) {
    return CopiedLinks.sourceOf(mount).stream()
        .flatMap(source ->
            files.keySet().stream()
                .filter(it ->
                    mount instanceof Mount.Copy
                        ? it.equals(source.toString())
                        : source.startsWith(it)))
        .map(files::get)
        .toList();
  }

  /** Says what differs from an earlier release, without any secret. Empty if nothing does. */
  public List<String> changesFrom(Release before) {
    return new ReleaseChanges(before, this).lines();
  }

  @Override
  public String toString() {
    return "Release[%s]".formatted(imageNames());
  }
}
