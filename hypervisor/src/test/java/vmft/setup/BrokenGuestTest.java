package vmft.setup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokenGuestTest {
  @Test
  void onlyTheGuestThatDoesNotCompileIsRefused(@TempDir Path built) throws IOException {
    Files.writeString(built.resolve("mine.error"), "mine/mine.c:7:3: error: expected ';'\n");
    Guests.requireCompiled("hello", List.of(built));
    assertThatThrownBy(() -> Guests.requireCompiled("mine.elf", List.of(built)))
        .hasMessage("guest 'mine' does not compile: mine/mine.c:7:3: error: expected ';'");
  }
}
