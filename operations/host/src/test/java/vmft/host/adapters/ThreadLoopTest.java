package vmft.host.adapters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import vmft.host.loops.Promise;

class ThreadLoopTest {
  @AutoClose private final ThreadLoop loop = new ThreadLoop("test");

  @Test
  void stepsContinueWhileAJobBlocks() throws Exception {
    CountDownLatch step = new CountDownLatch(1);
    boolean ran =
        loop.await(() -> {
          loop.after(Duration.ZERO, step::countDown);
          return loop.call(() -> step.await(1, TimeUnit.MINUTES));
        });

    assertThat(ran).isTrue();
  }

  @Test
  void failedJobSkipsTheNextStepAndLeavesTheLoopRunning() throws Exception {
    IOException full = new IOException("no space left");
    Supplier<Promise<String>> write =
        () ->
            loop.run(
                    () -> {
                      throw full;
                    })
                .map(done -> "written");

    assertThatThrownBy(() -> loop.await(write)).isSameAs(full);
    assertThat(loop.await(() -> write.get().recover(e -> Promise.of(e.getMessage()))))
        .isEqualTo("no space left");
  }

  @Test
  void bugInAStepEndsTheLoopAlthoughFailuresAreHandled() {
    IllegalStateException bug = new IllegalStateException("bug");
    Supplier<Promise<String>> broken =
        () ->
            loop.delay(Duration.ZERO)
                .<String>map(over -> {
                  throw bug;
                })
                .recover(e -> Promise.of("handled"));

    assertThatThrownBy(() -> loop.await(broken)).isSameAs(bug);
    assertThatThrownBy(() -> loop.await(Promise::done)).isSameAs(bug);
  }
}
