package vmft.service.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.service.Processor;
import vmft.service.Service;

/** The real buildah, whose settings replace Docker Hub by a registry on 127.0.0.1. */
@Tag("campaign")
final class BuildahTest {
  @TempDir Path folder;
  private final List<String> notes = new ArrayList<>();

  private Image buildFrom(String base) throws Exception {
    Map<String, String> environment =
        Map.of(
            "PATH",
            System.getenv("PATH"),
            "CONTAINERS_REGISTRIES_CONF",
            folder + "/registries.conf",
            "CONTAINERS_STORAGE_CONF",
            folder + "/storage.conf");
    Path work = Files.createTempDirectory(folder, "work");
    return new ImageBuilder(folder.resolve("built"), work, environment, notes::add)
        .build(
            new Service.Build(
                work.toString(),
                Optional.of("FROM " + base + "\nENV B=2\n"),
                List.of(),
                Optional.empty(),
                "here"),
            new ImageStore(folder.resolve("store"), work, notes::add, Processor.RISCV64),
            true);
  }

  @Test
  void resolvesShortNamesAndTakesAmd64OnlyIfRiscVIsMissing() throws Exception {
    try (LocalRegistry registry = new LocalRegistry(folder.resolve("registry"), false);
        RegistryGate gate = new RegistryGate(registry)) {
      Files.writeString(
          folder.resolve("registries.conf"),
          "[[registry]]\nprefix = 'docker.io'\nlocation = '%s'\ninsecure = true\n"
              .formatted(gate.address()));
      Files.writeString(
          folder.resolve("storage.conf"),
          "[storage]\ndriver = 'vfs'\ngraphroot = '%s/graph'\nrunroot = '%s/run'\n"
              .formatted(folder, folder));
      TinyImage pc = TinyImage.oci("amd64", "pc");
      gate.put("library/both", TinyImage.index(pc, TinyImage.oci("riscv64", "ours")));
      gate.put("library/pc", TinyImage.index(pc));

      gate.refuse("manifests", 503, 1);
      assertThat(buildFrom("both:1").processor()).isEqualTo(Processor.RISCV64);
      gate.refuse("manifests", 429, Integer.MAX_VALUE);
      assertThat(buildFrom("both:1").processor()).isEqualTo(Processor.RISCV64);
      assertThatThrownBy(() -> buildFrom("pc:1")).hasMessageContaining("rate limit");
      assertThat(notes).noneMatch(it -> it.contains("amd64"));
      gate.refuse("manifests", 429, 0);
      assertThat(buildFrom("pc:1").processor()).isEqualTo(Processor.AMD64);
    }
  }
}
