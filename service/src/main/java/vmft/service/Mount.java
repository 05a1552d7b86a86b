package vmft.service;

import java.nio.file.Path;
import java.util.List;

/** Something that a service finds at a path, instead of what its image has there. */
public sealed interface Mount {
  /** Absolute and normal; see {@link #requireTarget}. */
  String target();

  /**
   * A folder on the machine's volume.
   *
   * @param name see {@link #nameOf}
   * @param filled whether it starts with what the image has at the target
   */
  record Volume(String target, String name, boolean readOnly, boolean filled) implements Mount {
    /** A volume that only this service has. */
    public static Volume unnamed(String service, String target) {
      return new Volume(target, nameOf(service + target), false, true);
    }
  }

  /**
   * A file or folder of this host, which is copied. What services write there stays on the
   * machine's volume.
   *
   * @param source absolute; a missing one is an empty folder
   * @param name under which the volume keeps those changes; see {@link #nameOf}
   * @param merged whether the image's files at the target stay visible
   */
  record Copy(String target, Path source, String name, boolean readOnly, boolean merged)
      implements Mount {}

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
   * The same for a path that need not be a target. The guest's scripts write it into JSON as it is.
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
