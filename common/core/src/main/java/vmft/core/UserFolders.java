package vmft.core;

import java.nio.file.Path;
import java.util.Map;

/** Where a user's programs keep their files, by the XDG specification. */
public final class UserFolders {
  private UserFolders() {}

  /** Returns the folder for files that must survive. */
  public static Path data(Map<String, String> environment) {
    return folder(environment, "XDG_DATA_HOME", ".local/share");
  }

  /** Returns the folder for files that can be fetched or built again. */
  public static Path cache(Map<String, String> environment) {
    return folder(environment, "XDG_CACHE_HOME", ".cache");
  }

  /** {@code HOME}, or else the home folder of the user's account. */
  public static String home(Map<String, String> environment) {
    return environment.getOrDefault("HOME", System.getProperty("user.home"));
  }

  private static Path folder(Map<String, String> environment, String variable, String usual) {
    String home = home(environment);
    return Path.of(environment.getOrDefault(variable, home + "/" + usual), "vmft");
  }
}
