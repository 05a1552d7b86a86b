package vmft.service.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Service;

/**
 * The {@code volumes}, {@code tmpfs}, {@code devices}, {@code secrets} and {@code configs} of a
 * service.
 *
 * @param top the whole file
 */
record MountsSection(Value top, String service) {
  private static final String OF_HOST =
      "/|/(dev|proc|sys|run|var/run|var/lib/docker|(usr/)?lib/modules)(/.*)?";
  private static final String TIME_ZONE = "/etc/(localtime|timezone)";
  private static final String LIKE_A_FILE = ".*[^/]\\.(?!d$)[a-z]+";

  /** Reads a service's mounts. Of two with one target, the later one counts. */
  List<Mount> read(Value section) {
    Map<String, Mount> mounts = new TreeMap<>();
    if (section.get("privileged").flag(false)) {
      Stream.of(Mount.Device.TUN, Mount.Device.FUSE)
          .forEach(it -> mounts.put(it, new Mount.Device(it, it)));
    }
    Stream.of(
            section.get("volumes").each(it -> it.isText() ? shortForm(it) : longForm(it)).stream()
                .flatMap(Optional::stream)
                .toList(),
            section.get("tmpfs").oneOrEach(MountsSection::inMemory),
            section.get("devices").each(MountsSection::device),
            section.get("configs").each(it -> file(it, "configs", "/")),
            section.get("secrets").each(it -> file(it, "secrets", "/run/secrets/")))
        .flatMap(List::stream)
        .forEach(mount -> mounts.put(mount.target(), mount));
    return List.copyOf(mounts.values());
  }

  /**
   * Reads {@code volumes_from}.
   *
   * @param implied gets the services that it names
   */
  static List<Service.Borrowed> borrowed(Value section, Map<String, Value> implied) {
    return section.each(item -> {
      if (!item.text().matches("[^:]+(:r[ow])?")) {
        throw item.refuse(
            "expected SERVICE[:ro], found '%s'; the machine has no other containers", item.text());
      }
      String other = item.text().split(":", 2)[0];
      implied.put(other, item);
      return new Service.Borrowed(other, item.text().endsWith(":ro"));
    });
  }

  /** Whether an entry in a top section is marked as external. */
  static boolean isExternal(Value entry) {
    Value external = entry.get("external");
    return external.isText() ? external.flag(false) : !external.isMissing();
  }

  private static String target(Value place, String path) {
    return place.checked(() -> Mount.requireTarget(path));
  }

  private Optional<Mount> shortForm(Value mount) {
    String[] parts = mount.text().split(":", -1);
    if (parts.length == 1) {
      return Optional.of(Mount.Volume.unnamed(service, target(mount, parts[0])));
    }
    if (parts.length > 3 || parts[0].isEmpty() || !parts[1].startsWith("/")) {
      throw mount.refuse("expected SOURCE:/PATH[:ro], found '%s'", mount.text());
    }
    List<String> options = parts.length == 3 ? List.of(parts[2].split(",", -1)) : List.of();
    for (String option : options) {
      if (option.matches("r?(shared|slave)")) {
        noteOfPropagation(mount);
      } else if (!option.matches("ro|rw|nocopy|z|Z|cached|delegated|consistent|r?private")) {
        // The last ones concern SELinux and file sharing, which a copy does not need.
        throw mount.refuse("vmft does not support the option '%s'", option);
      }
    }
    String target = target(mount, parts[1]);
    boolean readOnly = options.lastIndexOf("ro") > options.lastIndexOf("rw");
    Value source = mount.withLiteral(parts[0]);
    return parts[0].matches("[./~].*")
        ? ofHost(source, target, readOnly, true)
        : Optional.of(named(source, "", target, readOnly, !options.contains("nocopy")));
  }

  private static void noteOfPropagation(Value place) {
    place.note("propagation has no effect: what a service mounts stays in its container");
  }

  private Optional<Mount> longForm(Value mount) {
    mount.withOnly(
        "type", "source", "target", "read_only", "bind", "volume", "tmpfs", "image", "consistency");
    String target = target(mount, mount.get("target").text());
    boolean readOnly = mount.get("read_only").flag(false);
    Value source = mount.get("source");
    Value bind =
        mount.get("bind").withOnly("create_host_path", "selinux", "propagation", "recursive");
    if (!bind.get("propagation").textOr("private").matches("r?private")) {
      noteOfPropagation(bind.get("propagation"));
    }
    Value volume = mount.get("volume").withOnly("nocopy", "labels", "subpath");
    boolean filled = !volume.get("nocopy").flag(false);
    String part =
        volume
            .get("subpath")
            .text(it -> Mount.requirePath("/" + it).replaceFirst("/$", ""))
            .orElse("");
    return switch (mount.get("type").text()) {
      case "volume" ->
          Optional.of(
              source.isMissing() || source.text().isEmpty()
                  ? new Mount.Volume(
                      target, Mount.Volume.unnamed(service, target).name(), readOnly, filled)
                  : named(source, part, target, readOnly, filled));
      case "bind" -> ofHost(source, target, readOnly, bind.get("create_host_path").flag(false));
      case "tmpfs" ->
          Optional.of(inMemory(target, mount.get("tmpfs").withOnly("size", "mode"), readOnly));
      default -> throw mount.get("type").refuse("vmft supports only volume, bind and tmpfs");
    };
  }

  /**
   * @param part empty, or a path in the volume
   */
  private Mount named(Value source, String part, String target, boolean readOnly, boolean filled) {
    String name = source.text();
    Value volume = top.get("volumes").entries().get(name);
    if (volume == null) {
      throw source.refuse(
          "the top section 'volumes' lacks %s. For a folder of this host, write ./%1$s", name);
    }
    if (isExternal(volume.withOnly("name", "driver", "driver_opts", "external", "labels"))) {
      volume
          .get("external")
          .note(
              Program.named(
                  "WARNING: the machine has its own volume %s, without the files of Docker's; ./vmft cp copies them"),
              name);
    }
    volume.get("driver").requireMissingOr("local", "it is kept on the hosts of both replicas");
    Value options = volume.get("driver_opts");
    if (options.get("o").textOr("").matches("(.*,)?r?bind(,.*)?")) {
      return bind(
          options.get("device").withLiteral(options.get("device").text() + part),
          target,
          readOnly,
          true);
    }
    if (options.get("type").textOr("").equals("tmpfs")) {
      options.note("the volume %s is not in memory, but on the machine's volume", name);
    } else if (!options.entries().isEmpty()) {
      throw options.refuse(
          "the machine mounts no file system of its hosts or of a server; delete this key to keep the files on its volume");
    }
    String own = volume.get("name").textOr(name);
    if (!own.matches("\\w[\\w.-]{0,200}")) {
      throw volume.refuse("expected a name of letters, digits and _.- but found '%s'", own);
    }
    return new Mount.Volume(target, own + part, readOnly, filled && part.isEmpty());
  }

  /**
   * Returns the mount of a path of this host. It is empty for a time zone that this host lacks, and
   * for its kernel's modules.
   */
  private Optional<Mount> ofHost(
      Value source, String target, boolean readOnly, boolean mayBeMissing) {
    String path = source.file().toString();
    if (Mount.Device.exists(path)) {
      return Optional.of(new Mount.Device(target, path));
    }
    if (path.matches("(/usr)?/lib/modules")) {
      source.note("the machine loads its own kernel modules when a service needs them");
      return Optional.empty();
    }
    if (path.equals("/dev/log") && target.equals(path)) {
      source.note("the service has a /dev/log of its own, whose messages join its output");
      return Optional.empty();
    }
    if (path.matches(TIME_ZONE) && Files.notExists(source.file())) {
      source.note("this host has no %s, so the image's stays", path);
      return Optional.empty();
    }
    return Optional.of(bind(source, target, readOnly || path.matches(TIME_ZONE), mayBeMissing));
  }

  /**
   * @param mayBeMissing whether Docker would create it as an empty folder
   */
  private Mount.Bind bind(Value source, String target, boolean readOnly, boolean mayBeMissing) {
    Path project = top.scope().folder();
    Path path = source.file();
    String written = source.text();
    if (!path.startsWith(project) && path.toString().matches(OF_HOST)) {
      throw source.refuse("the machine moves between hosts, so it cannot use their %s", path);
    }
    if (Files.notExists(path) && !mayBeMissing) {
      throw source.refuse("there is no file or folder %s", path);
    }
    if (Files.notExists(path) && target.matches(LIKE_A_FILE) && written.matches(LIKE_A_FILE)) {
      source.note(
          "WARNING: there is no %s, so it becomes a folder, as in Docker. If the service expects a file, create that first",
          path);
    }
    boolean isRelative = path.startsWith(project) || !written.matches("[/~].*");
    String name = isRelative ? project.relativize(path).toString() : written;
    String place = source.checked(() -> Mount.requirePath("/" + placeOf(name))).substring(1);
    String shown = !isRelative || name.startsWith("..") ? name : name.isEmpty() ? "." : "./" + name;
    return new Mount.Bind(
        target, path, shown, place, Mount.nameOf("file/" + name), readOnly, false);
  }

  /**
   * Returns the place of a mounted path in the guest. It must not depend on where the project or
   * the home folder is on this host.
   */
  private static String placeOf(String name) {
    long above = Stream.of(name.split("/", -1)).takeWhile(".."::equals).count();
    String root =
        name.startsWith("/")
            ? "host"
            : name.matches("~(/.*)?") ? "home" : above > 0 ? "parent" + above : "project";
    return root
        + "/"
        + String.join("/", Names.stepsOf(root.equals("home") ? name.substring(1) : name));
  }

  private static Mount device(Value entry) {
    Value options = entry.options("source", "target", "permissions");
    String[] parts = entry.orKey("source").text().split(":", -1);
    if (!Mount.Device.exists(parts[0])) {
      throw entry.refuse("the machine moves between hosts, so it cannot use their %s", parts[0]);
    }
    String target = parts.length > 1 && parts[1].startsWith("/") ? parts[1] : parts[0];
    return new Mount.Device(target(entry, options.get("target").textOr(target)), parts[0]);
  }

  private static Mount inMemory(Value mount) {
    String[] parts = mount.text().split(":", 2);
    List<String> options = parts.length == 1 ? List.of() : List.of(parts[1].split(",", -1));
    for (String option : options) {
      if (!option.matches(
          "(size|mode|uid|gid|nr_inodes)=\\d+[kmgKMG%]?|r[ow]|(no)?(exec|suid|dev)|(no|rel)atime")) {
        throw mount.refuse("vmft does not support the option '%s'", option);
      }
    }
    return new Mount.Memory(target(mount, parts[0]), options);
  }

  private static Mount inMemory(String target, Value settings, boolean readOnly) {
    List<String> options = new ArrayList<>(readOnly ? List.of("ro") : List.of());
    settings.get("size").map(Value::bytes).ifPresent(it -> options.add("size=" + it));
    settings.get("mode").map(Value::mode).ifPresent(it -> options.add("mode=" + it));
    return new Mount.Memory(target, options);
  }

  /**
   * @param section secrets or configs
   * @param folder of a target that names none
   */
  private Mount file(Value entry, String section, String folder) {
    Value use = entry.options("source", "target", "uid", "gid", "mode");
    String name = entry.orKey("source").text();
    String named = use.get("target").textOr(name);
    String target = target(entry, named.startsWith("/") ? named : folder + named);
    Value file = top.get(section).entries().get(name);
    if (file == null) {
      throw entry.refuse("the top section '%s' lacks %s", section, name);
    }
    file.withOnly(
        "file",
        "content",
        "environment",
        "name",
        "labels",
        "external",
        "driver",
        "driver_opts",
        "template_driver");
    if (isExternal(file)
        || !file.get("driver").isMissing()
        || !file.get("template_driver").isMissing()) {
      throw file.refuse(
          "the machine has no Docker that could provide it; name a 'file' or an 'environment'");
    }
    if (file.get("content").isMissing() && file.get("environment").isMissing()) {
      if (Stream.of("uid", "gid", "mode").anyMatch(use.entries()::containsKey)) {
        use.note("as in Docker, a file keeps its owner and mode");
      }
      return bind(file.get("file"), target, true, false).asSecret();
    }
    Value variable = file.get("environment");
    String content =
        file.get("content")
            .map(Value::text)
            .or(() -> variable.variables().values().apply(variable.text()))
            .orElseThrow(() -> variable.refuse("the variable %s needs a value", variable.text()));
    String owner =
        use.get("uid").number(0, Integer.MAX_VALUE)
            + ":"
            + use.get("gid").number(0, Integer.MAX_VALUE);
    return new Mount.Text(target, content, owner, use.get("mode").map(Value::mode).orElse("0444"));
  }
}
