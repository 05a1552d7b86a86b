package vmft.service.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import vmft.core.UserFolders;
import vmft.service.Mount;
import vmft.service.Progress;

/**
 * The {@code volumes}, {@code tmpfs} and {@code secrets} of a service.
 *
 * @param top the whole file
 * @param folder that it is in
 */
record MountsSection(Value top, Path folder, String service, Progress progress) {
  List<Mount> read(Value section) {
    Map<String, Mount> mounts = new TreeMap<>();
    BiConsumer<Value, Mount> add =
        (place, mount) -> {
          if (mounts.put(mount.target(), mount) != null) {
            throw place.refuse("%s is mounted twice", mount.target());
          }
        };
    section
        .get("volumes")
        .list()
        .forEach(it -> add.accept(it, it.isText() ? shortForm(it) : longForm(it)));
    section.get("tmpfs").oneOrList().forEach(it -> add.accept(it, inMemory(it)));
    section.get("secrets").list().forEach(it -> add.accept(it, secret(it)));
    return List.copyOf(mounts.values());
  }

  private static String target(Value place, String path) {
    return place.checked(() -> Mount.requireTarget(path));
  }

  private Mount shortForm(Value mount) {
    String[] parts = mount.text().split(":", -1);
    if (parts.length == 1) {
      return Mount.Volume.unnamed(service, target(mount, parts[0]));
    }
    if (parts.length > 3 || parts[0].isEmpty() || !parts[1].startsWith("/")) {
      throw mount.refuse("expected SOURCE:/PATH[:ro], found '%s'", mount.text());
    }
    List<String> options = parts.length == 3 ? List.of(parts[2].split(",", -1)) : List.of();
    for (String option : options) {
      // The last ones concern SELinux and file sharing, which a copy does not need.
      if (!option.matches("ro|rw|nocopy|z|Z|cached|delegated|consistent")) {
        throw mount.refuse("vmft does not support the option '%s'", option);
      }
    }
    String target = target(mount, parts[1]);
    boolean readOnly = options.lastIndexOf("ro") > options.lastIndexOf("rw");
    return parts[0].matches("[./~].*")
        ? copy(mount, parts[0], target, readOnly, !readOnly)
        : new Mount.Volume(
            target, declared(mount, parts[0]), readOnly, !options.contains("nocopy"));
  }

  private Mount longForm(Value mount) {
    mount.withOnly(
        "type", "source", "target", "read_only", "bind", "volume", "tmpfs", "consistency");
    String target = target(mount, mount.get("target").text());
    boolean readOnly = mount.get("read_only").flag(false);
    Value source = mount.get("source");
    return switch (mount.get("type").text()) {
      case "volume" ->
          new Mount.Volume(
              target,
              source.isMissing() || source.text().isEmpty()
                  ? Mount.Volume.unnamed(service, target).name()
                  : declared(source, source.text()),
              readOnly,
              !mount.get("volume").withOnly("nocopy", "labels").get("nocopy").flag(false));
      case "bind" ->
          copy(
              source,
              source.text(),
              target,
              readOnly,
              mount
                  .get("bind")
                  .withOnly("create_host_path", "selinux")
                  .get("create_host_path")
                  .flag(false));
      case "tmpfs" -> inMemory(target, mount.get("tmpfs").withOnly("size", "mode"), readOnly);
      default -> throw mount.get("type").refuse("vmft supports only volume, bind and tmpfs");
    };
  }

  /** Returns the volume's name on the machine. */
  private String declared(Value place, String name) {
    Value volume = top.get("volumes").entries().get(name);
    if (volume == null) {
      throw place.refuse(
          "the top section 'volumes' lacks %s. For a folder of this host, write ./%1$s", name);
    }
    if (volume.withOnly("name", "driver", "external", "labels").get("external").flag(false)) {
      throw volume
          .get("external")
          .refuse("the machine cannot use a volume of Docker; delete this line to get a new one");
    }
    volume.get("driver").requireMissingOr("local", "it is kept on the hosts of both replicas");
    String own = volume.get("name").map(Value::text).orElse(name);
    if (!own.matches("\\w[\\w.-]{0,200}")) {
      throw volume.refuse("expected a name of letters, digits and _.- but found '%s'", own);
    }
    return own;
  }

  /**
   * @param mayBeMissing whether Docker would create it as an empty folder
   */
  private Mount copy(
      Value place, String source, String target, boolean readOnly, boolean mayBeMissing) {
    if (source.matches("~[^/].*")) { // Compose and a shell disagree on it
      throw place.refuse("expected ~/FOLDER or a whole path, found '%s'", source);
    }
    Path path =
        place.checked(
            () ->
                folder
                    .resolve(
                        source.matches("~(/.*)?")
                            ? UserFolders.home(System.getenv()) + source.substring(1)
                            : source)
                    .normalize());
    if (!path.startsWith(folder)
        && path.toString().matches("/|/(dev|proc|sys|run|var/run|var/lib/docker)(/.*)?")) {
      throw place.refuse("the machine moves between hosts, so it cannot use their %s", path);
    }
    // Docker would make a folder of a mistyped nginx.conf, too.
    if (Files.notExists(path) && (!mayBeMissing || target.matches(".*[^/]\\.(?!d$)[a-z]+"))) {
      throw place.refuse("there is no file or folder %s", path);
    }
    if (!readOnly) {
      progress.note(
          Files.exists(path)
              ? "%s is copied; what %s writes there stays in the machine".formatted(source, service)
              : "%s does not exist; %s gets a folder in the machine instead"
                  .formatted(source, service));
    }
    String name =
        Mount.nameOf(
            "file/"
                + (path.startsWith(folder) || source.startsWith(".")
                    ? folder.relativize(path)
                    : source));
    return new Mount.Copy(target, path, name, readOnly, false);
  }

  private static Mount inMemory(Value mount) {
    String[] parts = mount.text().split(":", 2);
    List<String> options = parts.length == 1 ? List.of() : List.of(parts[1].split(",", -1));
    for (String option : options) {
      if (!option.matches("(size|mode|uid|gid)=\\d+[kmgKMG%]?|r[ow]|(no)?(exec|suid)|nodev")) {
        throw mount.refuse("vmft does not support the option '%s'", option);
      }
    }
    return new Mount.Memory(target(mount, parts[0]), options);
  }

  private static Mount inMemory(String target, Value settings, boolean readOnly) {
    List<String> options = new ArrayList<>(readOnly ? List.of("ro") : List.of());
    Value size = settings.get("size");
    Value mode = settings.get("mode");
    if (!size.isMissing()) {
      if (!size.text().matches("(?i)\\d+[kmg]?b?")) {
        throw size.refuse("expected a size such as 64m, found '%s'", size.text());
      }
      options.add("size=" + size.text().replaceFirst("[bB]$", ""));
    }
    if (!mode.isMissing()) {
      if (!mode.spelling().matches("0o?[0-7]{1,4}")) { // Compose takes other numbers as decimal
        throw mode.refuse("expected an octal mode such as 01777, found '%s'", mode.spelling());
      }
      options.add("mode=" + mode.spelling().replace("o", ""));
    }
    return new Mount.Memory(target, options);
  }

  private Mount secret(Value use) {
    String name = (use.isText() ? use : use.withOnly("source", "target").get("source")).text();
    String target = use.isText() ? name : use.get("target").map(Value::text).orElse(name);
    Value secret = top.get("secrets").entries().get(name);
    if (secret == null) {
      throw use.refuse("the top section 'secrets' lacks %s", name);
    }
    Value file = secret.withOnly("file", "name", "labels").get("file");
    return copy(
        file,
        file.text(),
        target(use, target.startsWith("/") ? target : "/run/secrets/" + target),
        true,
        false);
  }
}
