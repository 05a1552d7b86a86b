package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import vmft.core.Sha256;
import vmft.json.Json;

/**
 * An image or an index of images, in the forms in which vmft can get one.
 *
 * @param blobs by their digests, with the manifest
 */
record TinyImage(String type, String architecture, byte[] manifest, Map<String, byte[]> blobs) {
  private static final String OCI = "application/vnd.oci.image.";
  private static final String DOCKER = "application/vnd.docker.";
  private static final String LAYOUT = "{\"imageLayoutVersion\":\"1.0.0\"}";

  /** Has a layer with the file {@code base}, and one with a file of this name, its command. */
  static TinyImage oci(String architecture, String name) throws IOException {
    return of(
        OCI + "manifest.v1+json",
        OCI + "config.v1+json",
        OCI + "layer.v1.tar+gzip",
        architecture,
        name,
        layers(name));
  }

  /** Returns an image for riscv64 with one layer, which zstd compresses. */
  static TinyImage zstd(Tar layer) throws IOException {
    return of(
        OCI + "manifest.v1+json",
        OCI + "config.v1+json",
        OCI + "layer.v1.tar+zstd",
        "riscv64",
        "zstd",
        List.of(layer.bytes()));
  }

  static TinyImage docker(String architecture, String name) throws IOException {
    return of(
        DOCKER + "distribution.manifest.v2+json",
        DOCKER + "container.image.v1+json",
        DOCKER + "image.rootfs.diff.tar.gzip",
        architecture,
        name,
        layers(name));
  }

  private static TinyImage of(
      String type,
      String configType,
      String layerType,
      String architecture,
      String name,
      List<byte[]> tars)
      throws IOException {
    Map<String, byte[]> blobs = new TreeMap<>();
    List<Object> layers = new ArrayList<>();
    for (byte[] layer : tars) {
      layers.add(
          describe(
              layerType,
              layerType.endsWith("zstd") ? Zstd.compress(layer) : Tar.gzip(layer),
              blobs));
    }
    Object config = describe(configType, configuration(architecture, name, tars), blobs);
    byte[] manifest =
        json(Map.of("schemaVersion", 2, "mediaType", type, "config", config, "layers", layers));
    blobs.put(digestOf(manifest), manifest);
    return new TinyImage(type, architecture, manifest, blobs);
  }

  static TinyImage index(TinyImage... images) {
    Map<String, byte[]> blobs = new TreeMap<>();
    List<Object> members = new ArrayList<>();
    for (TinyImage image : images) {
      blobs.putAll(image.blobs);
      Map<String, Object> member = describe(image.type, image.manifest, blobs);
      String os = image.architecture.equals("unknown") ? "unknown" : "linux";
      member.put("platform", Map.of("os", os, "architecture", image.architecture));
      members.add(member);
    }
    String type = OCI + "index.v1+json";
    byte[] index = json(Map.of("schemaVersion", 2, "mediaType", type, "manifests", members));
    blobs.put(digestOf(index), index);
    return new TinyImage(type, "", index, blobs);
  }

  private static List<byte[]> layers(String name) {
    return List.of(new Tar().file("base", "").bytes(), new Tar().file(name, "").bytes());
  }

  private static byte[] configuration(String architecture, String name, List<byte[]> tars) {
    List<String> layers = tars.stream().map(TinyImage::digestOf).toList();
    return """
    {"os": "linux", "architecture": "%s", "rootfs": {"type": "layers", "diff_ids": %s},
     "config": {"Entrypoint": ["/start"], "Cmd": ["%s"], "Env": ["A=1"], "User": "70:70",
       "WorkingDir": "/srv/", "Volumes": {"/data/": {}}, "StopSignal": "SIGINT",
       "Healthcheck": {"Test": ["CMD", "ready"], "Interval": 2000000000, "Retries": 4}}}
    """
        .formatted(architecture, Json.line(layers), name)
        .getBytes(UTF_8);
  }

  private static Map<String, Object> describe(String type, byte[] blob, Map<String, byte[]> blobs) {
    blobs.put(digestOf(blob), blob);
    return new HashMap<>(Map.of("mediaType", type, "digest", digestOf(blob), "size", blob.length));
  }

  private static byte[] json(Object value) {
    return Json.line(value).getBytes(UTF_8);
  }

  private static String digestOf(byte[] blob) {
    return "sha256:" + HexFormat.of().formatHex(Sha256.create().digest(blob));
  }

  String digest() {
    return digestOf(manifest);
  }

  /** The files of an OCI folder with these tags. */
  private static Map<String, byte[]> layout(Map<String, TinyImage> tags) {
    Map<String, byte[]> blobs = new TreeMap<>();
    List<Object> members = new ArrayList<>();
    tags.forEach((tag, image) -> {
      blobs.putAll(image.blobs);
      Map<String, Object> member = describe(image.type, image.manifest, blobs);
      member.put("annotations", Map.of("org.opencontainers.image.ref.name", tag));
      members.add(member);
    });
    Map<String, byte[]> files = new TreeMap<>();
    blobs.forEach((digest, blob) -> files.put("blobs/" + digest.replace(':', '/'), blob));
    files.put("index.json", json(Map.of("schemaVersion", 2, "manifests", members)));
    files.put("oci-layout", LAYOUT.getBytes(UTF_8));
    return files;
  }

  static void writeFolder(Path folder, Map<String, TinyImage> tags) throws IOException {
    for (Map.Entry<String, byte[]> file : layout(tags).entrySet()) {
      write(folder.resolve(file.getKey()), file.getValue());
    }
  }

  byte[] ociArchive() {
    Tar archive = new Tar();
    layout(Map.of("1", this)).forEach(archive::file);
    return archive.bytes();
  }

  /** Returns an archive as {@code docker save} writes it. */
  static byte[] dockerArchive(String architecture, String name) {
    return new Tar()
        .file("a/layer.tar", layers(name).get(0))
        .file("b/layer.tar", layers(name).get(1))
        .file("config.json", configuration(architecture, name, layers(name)))
        .file(
            "manifest.json",
            "[{\"Config\": \"config.json\", \"Layers\": [\"a/layer.tar\", \"b/layer.tar\"]}]")
        .bytes();
  }

  static void write(Path file, byte[] content) throws IOException {
    Files.createDirectories(file.getParent());
    Files.write(file, content);
  }
}
