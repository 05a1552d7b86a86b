package vmft.service;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.nio.file.Path;
import java.util.List;

/** Something that a service finds at a path, instead of what its image has there. */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
public sealed interface Mount {
  /** Absolute and normal; see {@link #requireTarget}. */
  String target();

  /**
   * A folder on the machine's volume.
   *
   * @param name see {@link #nameOf}; a path may follow it
   * @param filled whether it starts with what the image has at the target
   */
  record Volume(String target, String name, boolean readOnly, boolean filled) implements Mount {
    /** A volume that only this service has. */
    public static Volume unnamed(String service, String target) {
      return new Volume(target, nameOf(service + target), false, true);
    }
  }

  /**
   * A file or folder of this host, which is copied over the image's files. What the service writes
   * there stays on the machine's volume.
   *
   * @param source absolute
   * @param name under which the volume keeps those changes; see {@link #nameOf}
   */
  record Copy(String target, Path source, String name) implements Mount {}

  /**
   * A file or folder of this host that a Compose file names. If a service may write to it, it is
   * data, which the machine imports into its volume; see {@code guest-images/runtime/data}.
   *
   * @param source absolute; a missing one is an empty folder
   * @param written the source as messages name it
   * @param place its path below {@code files/} on the volume. It is the same on every host
   * @param overlay the name under which the fourth preview has kept the changes to it
   * @param isSecret whether it is a secret or a config, whose new content needs a new container
   */
  record Bind(
      String target,
      Path source,
      String written,
      String place,
      String overlay,
      boolean readOnly,
      boolean isSecret)
      implements Mount {
    public Bind asSecret() {
      return new Bind(target, source, written, place, overlay, readOnly, true);
    }

    /** Whether it is the other one, or a part of it. */
    public boolean isWithin(Bind other) {
      return (place + "/").startsWith(other.place + "/");
    }
  }

  /**
   * A read-only file whose content is in the Compose file or in a variable.
   *
   * @param content may be a secret
   * @param owner as {@code UID:GID}
   * @param mode in octal digits
   */
  record Text(String target, String content, String owner, String mode) implements Mount {
    @Override
    public String toString() {
      return "Text[%s]".formatted(target);
    }
  }

  /** A device that the machine's own Linux provides. */
  record Device(String target, String path) implements Mount {
    public static final String TUN = "/dev/net/tun";
    public static final String FUSE = "/dev/fuse";

    public static boolean exists(String path) {
      return path.equals(TUN)
          || path.equals(FUSE)
          || path.matches("/dev/(null|zero|full|u?random)");
    }
  }

  /**
   * A file system in memory.
   *
   * @param options of tmpfs
   */
  record Memory(String target, List<String> options) implements Mount {}

  /**
   * Returns the normal form of a path in a container.
   *
   * @throws IllegalArgumentException with one line
   */
  static String requireTarget(String path) {
    String normal = requirePath(path);
    if (normal.matches("/|/(proc|sys)(/.*)?|/dev")) {
      throw new IllegalArgumentException(
          "nothing can be mounted at " + normal + "; choose a folder such as /app");
    }
    return normal;
  }

  /**
   * Returns the normal form of a path that need not be a target. The guest's scripts write it into
   * JSON as it is.
   */
  static String requirePath(String path) {
    if (!path.matches("/[^\\p{Cntrl}\"\\\\]{0,1000}")) {
      throw new IllegalArgumentException(
          "expected an absolute path without quotes and backslashes, found '" + path + "'");
    }
    return "/" + String.join("/", Names.stepsOf(path));
  }

  /**
   * The name of a folder on the machine's volume. It never changes, or services would lose their
   * data.
   */
  static String nameOf(String path) {
    return path.matches("\\w[\\w./-]{0,240}") ? path.replace('/', '%') : "%" + Names.digest(path);
  }
}
