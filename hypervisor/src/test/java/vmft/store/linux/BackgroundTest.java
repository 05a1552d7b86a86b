package vmft.store.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class BackgroundTest {
  private static final int LOWEST = 19;

  private static int nice() throws IOException {
    String stat = Files.readString(Path.of("/proc/thread-self/stat"));
    return Integer.parseInt(stat.substring(stat.lastIndexOf(')')).split(" ", -1)[17]);
  }

  @Test
  void onlyTheNewThreadStepsBack() throws Exception {
    int usual = nice();
    FutureTask<Integer> seen = new FutureTask<>(BackgroundTest::nice);

    Background.threads("test", 5).newThread(seen).start();

    assertThat(seen.get()).isEqualTo(Math.min(usual + 5, LOWEST));
    assertThat(nice()).isEqualTo(usual);
  }
}
