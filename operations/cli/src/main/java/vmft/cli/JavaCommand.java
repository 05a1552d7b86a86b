package vmft.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Command lines for further vmft processes, run by the same JVM as this one. */
public final class JavaCommand {
  /**
   * The JVM options for replicas. The heap has no limit, because it may hold the guest's kernel and
   * initial file system. Little else lives for long, so a small young generation saves memory.
   */
  public static final List<String> REPLICA = List.of("-Xms96m", "-Xmn32m");

  /** The launcher passes its own, which are similar; see tools/launcher/jvm.options. */
  private static final String DEFAULT_OPTIONS =
      "-XX:+UseSerialGC -XX:-UsePerfData -XX:CompileThresholdScaling=2"
          + " --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow";

  private JavaCommand() {}

  /**
   * @param jvmOptions override the common options
   */
  public static List<String> of(List<String> jvmOptions, List<String> arguments) {
    List<String> line = new ArrayList<>();
    line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    String ofHost = System.getenv("VMFT_HOST_OPTS");
    if (ofHost != null && arguments.indexOf("host") == 0) {
      line.addAll(List.of(ofHost.split(" ")));
    }
    String common = System.getenv().getOrDefault("VMFT_JAVA_OPTS", DEFAULT_OPTIONS);
    line.addAll(List.of(common.strip().split("\\s+")));
    line.addAll(jvmOptions);
    String classPath =
        System.getenv().getOrDefault("VMFT_CLASSPATH", System.getProperty("java.class.path"));
    line.addAll(List.of("-cp", classPath, "vmft.cli.Main"));
    line.addAll(arguments);
    return line;
  }

  /**
   * Lets this process start others without the JDK's helper program. An update of the JDK replaces
   * that helper, which then refuses every running Java (JDK-8325621).
   */
  static void avoidSpawnHelper() {
    System.getProperties().putIfAbsent("jdk.lang.Process.launchMechanism", "FORK");
  }

  /** A process in a session of its own, which no signal of the terminal reaches. */
  static List<String> inOwnSession(List<String> jvmOptions, List<String> arguments) {
    List<String> line = new ArrayList<>(List.of("setsid"));
    line.addAll(of(jvmOptions, arguments));
    return line;
  }

  /** Such a process with its output in a file. */
  static ProcessBuilder inBackground(List<String> jvmOptions, List<String> arguments, Path log) {
    return new ProcessBuilder(inOwnSession(jvmOptions, arguments))
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
  }
}
