package vmft.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;

/** Runs other programs to their end. */
public final class Programs {
  private Programs() {}

  /** The same as {@link #output} for a program whose output does not matter. */
  public static void run(List<String> command) throws IOException, InterruptedException {
    var unused = output(new ProcessBuilder(command));
  }

  /**
   * @return what the program has printed
   * @throws IOException with its last line if it fails
   */
  public static String output(ProcessBuilder program) throws IOException, InterruptedException {
    Process process = program.redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    if (process.waitFor() != 0) {
      throw new IOException(output.substring(output.lastIndexOf('\n') + 1));
    }
    return output;
  }
}
