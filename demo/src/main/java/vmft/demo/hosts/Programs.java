package vmft.demo.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;

/** Runs other programs to their end. */
public final class Programs {
  private Programs() {}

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
