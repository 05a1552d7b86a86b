package vmft.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LibcTest {
  @Test
  void arraysOfAnySizeTravelInBothDirections(@TempDir Path folder) throws IOException {
    byte[] content = new byte[100_000];
    new Random(1).nextBytes(content);
    Path path = Files.createFile(folder.resolve("file"));
    int file = Libc.OPEN.require(path.toString(), Libc.O_RDWR);
    byte[] read = new byte[content.length];

    assertThat(Libc.WRITE.call(file, content, content.length)).isEqualTo(content.length);
    assertThat(Libc.LSEEK.call(file, 1L << 33, 0)).as("a result of 64 bits").isEqualTo(1L << 33);
    Libc.LSEEK.call(file, 0, 0);
    Libc.READ.require(file, read, read.length);
    Libc.CLOSE.require(file);

    assertThat(read).isEqualTo(content).isEqualTo(Files.readAllBytes(path));
  }

  @Test
  void failureHasItsErrno() {
    assertThat(Libc.OPEN.call("/no/such/file", Libc.O_RDONLY)).isEqualTo(-Errno.ENOENT);
    assertThatThrownBy(() -> Libc.OPEN.require("/no/such/file", Libc.O_RDONLY))
        .isInstanceOfSatisfying(Errno.class, it -> assertThat(it.number()).isEqualTo(Errno.ENOENT))
        .hasMessage("No such file or directory");
  }

  @Test
  void thisJvmLetsItsProfilingWait() {
    boolean begun = LateProfiling.begin();
    LateProfiling.end();

    assertThat(begun).isTrue();
  }
}
