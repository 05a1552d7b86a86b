package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static vmft.testing.Fuzzing.accepts;
import static vmft.testing.Fuzzing.check;

import com.github.luben.zstd.Zstd;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.archivers.tar.TarUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.service.compose.ComposeFile;
import vmft.service.compose.EnvFile;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;

/** Compose files, env files, and the layers and settings of images. Nothing is fetched. */
@Tag("slow")
final class ServicesFuzzTest implements FuzzTarget {
  /** Keeps a sparse or compressed layer small. */
  private static final int MAX_DISK_BYTES = 1 << 20;

  private static final String ENV = "A=1 # remark\nexport B=\"x\\n${A:-$C}\"\nC='a\nb'\nD\n";
  private static final String COMPOSE =
      """
      x-usual: &usual {restart: "on-failure:3", user: "1:2", stop_grace_period: 1m3s}
      services:
        web:
          <<: *usual
          image: ./web
          command: serve "a b" ${A:-${B?no}}
          env_file: [{path: .env, format: raw}]
          environment: [A=$B, C]
          ports: [22:22, "127.0.0.1:80-81:90-91/udp", {target: 1, published: 2}]
          volumes: [data:/data:ro, ./a:/a, {type: tmpfs, target: /t, tmpfs: {mode: 0755}}]
          depends_on: {db: {condition: service_healthy}}
          networks: {back: {aliases: [www]}}
        db: {image: ./db, healthcheck: {test: [CMD, a], retries: 3}, secrets: [key], tmpfs: /b}
        more:
          extends: db
          tmpfs: !reset []
          build: {dockerfile_inline: a, args: [A]}
          deploy: {replicas: 2, resources: {limits: {cpus: 0.5, memory: 1g}}}
          ulimits: {nofile: {soft: 1, hard: -1}}
          network_mode: service:db
          extra_hosts: [a=::1]
          configs: [{source: text, mode: 0440}]
      configs: {text: {content: a}}
      volumes: {data: }
      networks: {back: }
      secrets: {key: {file: .env}}
      """;

  private final Path folder = Fuzzing.folder();

  @Test
  void survivesDamagedFiles() throws Exception {
    Fuzzing.briefly(this, 400);
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.service.compose.",
        "vmft.service.image.Layer",
        "vmft.service.image.HostileTar",
        "vmft.service.image.DiskFolder",
        "vmft.service.image.Image.Config");
  }

  @Override
  public List<byte[]> seeds() throws IOException {
    byte[] layer =
        new Tar()
            .folder("a/", 0755)
            .file("a/é", "text")
            .hardLink("b", "a/é")
            .symbolicLink("c", "/a")
            .file("a/.wh.d", "")
            .file("e/.wh..wh..opq", "")
            .add("f", TarConstants.LF_FIFO, entry -> {})
            .extended("GNU.sparse.size", "10")
            .extended("GNU.sparse.map", "4,2")
            .file("g", "xy")
            .bytes();
    String config =
        """
        {"Cmd": ["a"], "Env": ["A=1"], "User": "1:2", "WorkingDir": "/a", "Volumes": {"/b": {}},
         "StopSignal": "SIGINT", "Healthcheck": {"Test": ["CMD", "a"], "Interval": 1}}
        """;
    return List.of(
        new Seed().pick(0).text(COMPOSE).text(ENV).build(),
        new Seed().pick(1).text(ENV).build(),
        new Seed().pick(2).bytes(layer).build(),
        new Seed().pick(3).bytes(Tar.gzip(layer)).pick(3).bytes(Zstd.compress(layer)).build(),
        new Seed().pick(4).text(config).build());
  }

  @Override
  public void run(Steps steps) throws Exception {
    while (steps.next()) {
      switch (steps.pick(5)) {
        case 0 -> {
          Path file = Files.write(folder.resolve("compose.yaml"), steps.bytes());
          Files.write(folder.resolve(".env"), steps.bytes());
          readsOrRefuses(() -> ComposeFile.read(file, Map.of(), line -> {}));
        }
        case 1 -> {
          Path file = Files.write(folder.resolve(".env"), steps.bytes());
          readsOrRefuses(() -> EnvFile.read(file, Map.of("D", "d"), line -> {}));
        }
        case 2 -> pack(withChecksums(steps.bytes()));
        case 3 -> pack(steps.bytes());
        default -> {
          JsonNode config =
              Json.read(steps.text(), JsonNode.class).orElseGet(Json.MAPPER::createObjectNode);
          accepts(IllegalArgumentException.class, () -> Image.Config.of(config));
        }
      }
    }
  }

  private static void readsOrRefuses(Fuzzing.Attempt attempt) throws Exception {
    try {
      attempt.run();
    } catch (VmftException e) {
      requireOneLine(e);
    }
  }

  private static void requireOneLine(Exception refusal) {
    check(refusal.getMessage().chars().noneMatch(Character::isISOControl), "message=%s", refusal);
  }

  /** Gives each header of a tar file a valid checksum, so that the parser gets past it. */
  private static byte[] withChecksums(byte[] tar) {
    for (int at = 0; at + Tar.BLOCK <= tar.length; at += Tar.BLOCK) {
      if (tar[at + TarConstants.MAGIC_OFFSET] == 'u') {
        int field = at + TarConstants.CHKSUM_OFFSET;
        Arrays.fill(tar, field, field + TarConstants.CHKSUMLEN, (byte) ' ');
        long sum = TarUtils.computeCheckSum(Arrays.copyOfRange(tar, at, at + Tar.BLOCK));
        TarUtils.formatCheckSumOctalBytes(sum, tar, field, TarConstants.CHKSUMLEN);
      }
    }
    return tar;
  }

  private void pack(byte[] layer) throws IOException {
    ContainerDisk disk = new ContainerDisk();
    disk.add("0", new Layer("fuzz", Files.write(folder.resolve("layer"), layer)));
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    AtomicLong spent = new AtomicLong();
    try {
      disk.writeTar(
          packed,
          (path, bytes) -> {
            if (spent.addAndGet(Tar.BLOCK + path.length() + bytes) > MAX_DISK_BYTES) {
              throw new IOException("too large");
            }
          },
          line -> {});
    } catch (IOException e) {
      requireOneLine(e);
      return;
    }
    requireInsideItsFolder(packed.toByteArray());
  }

  /** What sqfstar gets has each name once, and only in folders of this layer. */
  private static void requireInsideItsFolder(byte[] packed) throws IOException {
    Set<String> folders = new HashSet<>(Set.of(""));
    Set<String> names = new HashSet<>();
    try (TarArchiveInputStream tar =
        new TarArchiveInputStream(new ByteArrayInputStream(packed), UTF_8.name())) {
      for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        String name = entry.getName().replaceFirst("/\\z", "");
        List<String> parts = List.of(name.split("/", -1));
        check(parts.get(0).equals("0") && !parts.contains(".."), "outside name=%s", name);
        check(!entry.isLink() || names.contains(entry.getLinkName()), "outside link=%s", name);
        check(names.add(name), "twice name=%s", name);
        if (entry.isDirectory()) {
          folders.add(name);
        }
      }
    }
    for (String name : names) {
      String parent = name.substring(0, Math.max(0, name.lastIndexOf('/')));
      check(folders.contains(parent), "in no folder name=%s", name);
    }
  }

  @Override
  public void close() throws IOException {
    Fuzzing.delete(folder);
  }
}
