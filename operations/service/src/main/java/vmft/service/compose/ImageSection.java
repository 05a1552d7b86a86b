package vmft.service.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import vmft.core.TextFile;
import vmft.service.Processor;
import vmft.service.Service;

/**
 * The keys of a service that say where its image comes from.
 *
 * @param top the whole file
 */
record ImageSection(Value top) {
  private static final String URL = "(https?|git|ssh)://.*|git@.*";
  private static final String AMD64 = "linux/(amd64|x86_64)(/v\\d)?";
  private static final Pattern FROM_AMD64 =
      Pattern.compile("(?im)^[ \t]*FROM[ \t]+--platform=\"?" + AMD64);

  Service.Source read(Value service) {
    Value platform = service.get("platform");
    if (!platform.textOr("").matches("|linux") && platformOf(service).isEmpty()) {
      platform.ignore("vmft has linux/amd64 and linux/riscv64");
    }
    Value policy = service.get("pull_policy");
    if (!policy.textOr("always").matches("always|build")) {
      policy.ignore("each 'up' asks the registry; name a digest to keep an image");
    }
    Value image = service.get("image");
    if (!service.get("build").isMissing()) {
      return build(service);
    }
    if (image.isMissing()) {
      throw service.refuse("expected an 'image' or a 'build'");
    }
    // Another service may build an image under this name.
    return top.get("services").entries().values().stream()
        .filter(it -> it.content() instanceof Value.Entries && !it.get("build").isMissing())
        .filter(it -> it.get("image").isText() && it.get("image").text().equals(image.text()))
        .findFirst()
        .<Service.Source>map(this::build)
        .orElseGet(() ->
            new Service.Container(
                image.text(), image.scope().folder(), platformOf(service), image.origin()));
  }

  private static Optional<Processor> platformOf(Value service) {
    String platform = service.get("platform").textOr("");
    return platform.matches(AMD64)
        ? Optional.of(Processor.AMD64)
        : Optional.of(Processor.RISCV64).filter(it -> it.platform().equals(platform));
  }

  private Service.Build build(Value service) {
    Value section = service.get("build");
    Value build = section.isText() ? section.with(null) : section;
    check(build);
    Value named = section.isText() ? section : build.get("context");
    String context = context(named.isMissing() ? named.withLiteral(".") : named);
    List<String> options = new ArrayList<>();
    Optional<String> inline = build.get("dockerfile_inline").map(Value::text);
    String steps = inline.orElse("");
    if (inline.isEmpty()) {
      String name = build.get("dockerfile").textOr("Dockerfile");
      Path file = section.checked(() -> Path.of(context).resolve(name).normalize());
      if (!context.matches(URL) && !Files.isRegularFile(file)) {
        throw section.refuse("there is no file %s", file);
      }
      steps = context.matches(URL) ? "" : TextFile.read(file);
      options.add("--file=" + (context.matches(URL) ? name : file));
    }
    LaunchSection.variables(build.get("args"), Map.of())
        .forEach((name, value) -> options.add("--build-arg=" + name + "=" + value));
    build
        .get("additional_contexts")
        .pairs()
        .forEach((name, other) ->
            options.add(
                "--build-context="
                    + name
                    + "="
                    + (other.text().contains("://") ? other.text() : context(other))));
    for (Value host : NetworksSection.hostLines(build.get("extra_hosts"))) {
      options.add("--add-host=" + host.text().replaceFirst("=", ":"));
    }
    options.addAll(build.get("secrets").each(this::secret));
    for (String key : List.of("target", "network", "shm_size")) {
      build
          .get(key)
          .text(it -> it)
          .ifPresent(it -> options.add("--" + key.replace('_', '-') + "=" + it));
    }
    for (String key : List.of("no_cache", "pull")) {
      if (build.get(key).flag(false)) {
        options.add("--" + key.replace('_', '-'));
      }
    }
    Optional<Processor> platform =
        FROM_AMD64.matcher(steps).find() ? Optional.of(Processor.AMD64) : platformOf(service);
    return new Service.Build(context, inline, options, platform, section.origin());
  }

  private static void check(Value build) {
    build.withOnly(
        "context",
        "dockerfile",
        "dockerfile_inline",
        "args",
        "additional_contexts",
        "extra_hosts",
        "secrets",
        "target",
        "network",
        "shm_size",
        "no_cache",
        "pull",
        "labels",
        "tags",
        "platforms",
        "cache_from",
        "cache_to",
        "provenance",
        "sbom",
        "isolation",
        "ulimits",
        "privileged",
        "entitlements",
        "ssh");
    for (String key :
        List.of(
            "tags",
            "platforms",
            "cache_from",
            "cache_to",
            "provenance",
            "sbom",
            "isolation",
            "ulimits")) {
      build.get(key).ignore("vmft builds one image, for this machine");
    }
    for (String key : List.of("privileged", "entitlements", "ssh")) {
      Value right = build.get(key);
      if (key.equals("privileged") ? right.flag(false) : !right.oneOrList().isEmpty()) {
        right.report(
            "a build gets no further rights on this host; build the image yourself, and name it with 'image'");
      }
    }
  }

  private static String context(Value place) {
    if (place.text().matches(URL)) {
      return place.text();
    }
    if (!Files.isDirectory(place.file())) {
      throw place.refuse("there is no folder %s", place.file());
    }
    return place.file().toString();
  }

  private String secret(Value use) {
    String name = use.orKey("source").text();
    String id = use.isText() ? name : use.get("target").textOr(name);
    Value secret = top.get("secrets").get(name);
    if (secret.isMissing()) {
      throw use.refuse("the top section 'secrets' lacks %s", name);
    }
    return "--secret=id=%s,%s"
        .formatted(
            id,
            secret
                .get("environment")
                .map(it -> "env=" + it.text())
                .orElseGet(() -> "src=" + secret.get("file").file()));
  }
}
