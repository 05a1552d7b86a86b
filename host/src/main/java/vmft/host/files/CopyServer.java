package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.channel.netty.ChannelServer;
import vmft.channel.netty.Responder;
import vmft.control.ReplicaRequest;
import vmft.core.Sha256;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Progress;
import vmft.host.records.Records;
import vmft.json.Json;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * Lets other hosts read the files of machines that do not run; {@link RemoteOriginal} is the
 * client. A question is a machine's name, a blank, and an errand with a {@link Request}.
 *
 * @param folders by the name of their machine
 */
public record CopyServer(Hosts hosts, Function<String, MachineFolder> folders)
    implements Responder {
  // The names of files in a listing, and their prefixes
  static final String VOLUME = "volume";
  static final String PROGRESS = "progress";
  static final String MEMORY = "memory";
  static final String STORE = "store/";
  static final String GUEST = "guest/";

  /** The ids of a machine's files; null for what it lacks. */
  record Ids(String life, String volume, String store, String savedBy) {}

  /**
   * @param file null asks for the {@link Listing}
   * @param stamp of the listing that has named the file
   * @param digests for the volume, see {@link VolumeDelta}; null for other files
   */
  record Request(Ids ids, String file, String stamp, long offset, byte[] digests) {}

  /**
   * @param files their sizes, by name
   * @param stamp changes when any of them does
   * @param volume its {@link Progress}, like the next one
   */
  record Listing(Map<String, Long> files, String stamp, String volume, String store) {}

  public ChannelServer listen(HostAndPort address, TlsSettings tls) throws IOException {
    return ChannelServer.listen(address, tls, this, Delivery::turnAway);
  }

  @Override
  public InputStream to(String subject) throws IOException {
    String[] words = subject.split(" ", 2);
    Request request =
        Optional.of(words[0])
            .filter(it -> words.length == 2 && Records.MACHINE_NAME.matcher(it).matches())
            .flatMap(it -> ReplicaRequest.fromOrder(words[1], hosts.machine(it)))
            .filter(it -> it.kind() == ReplicaRequest.Kind.FILES)
            .flatMap(it -> Json.read(it.argument(), Request.class))
            .filter(it -> it.ids != null)
            .orElseThrow(() -> new IOException("expected a request with the key of a machine"));
    try {
      return answer(folders.apply(words[0]), request);
    } catch (NoSuchFileException e) {
      throw new IOException(hosts.self() + " lacks " + e.getFile(), e);
    }
  }

  private InputStream answer(MachineFolder folder, Request request) throws IOException {
    Ids ids = request.ids;
    Blueprint life =
        folder.lives().stream()
            .filter(it -> it.life().equals(ids.life))
            .findFirst()
            .orElseThrow(() -> new NoSuchFileException("the machine's folder"));
    Map<String, Path> paths = paths(folder, life, ids);
    Map<String, Long> sizes = new TreeMap<>();
    StringBuilder state = new StringBuilder();
    for (Map.Entry<String, Path> file : paths.entrySet()) {
      sizes.put(file.getKey(), Files.size(file.getValue()));
      state.append(Files.getLastModifiedTime(file.getValue()));
    }
    String stamp =
        HexFormat.of().formatHex(Sha256.create().digest((sizes + " " + state).getBytes(UTF_8)));
    if (request.file == null) {
      Listing listing =
          new Listing(
              sizes,
              stamp,
              progress(folder, life, Item.COPY, ids.volume),
              progress(folder, life, Item.STORE, ids.store));
      return new ByteArrayInputStream(Json.line(listing).getBytes(UTF_8));
    }
    Path file = paths.get(request.file);
    if (file == null || !stamp.equals(request.stamp)) {
      throw new IOException("the files have changed");
    }
    return request.digests == null
        ? Files.newInputStream(file)
        : VolumeDelta.differences(file, request.offset, request.digests);
  }

  private static String progress(MachineFolder folder, Blueprint life, Item item, String id)
      throws IOException {
    return (has(folder, life, item, id) ? folder.progress(life, item, id) : Progress.NONE)
        .toString();
  }

  /** An id becomes part of a path only if the folder has it. */
  private static boolean has(MachineFolder folder, Blueprint life, Item item, String id)
      throws IOException {
    return id != null && folder.list(life, item).contains(id);
  }

  private static Map<String, Path> paths(MachineFolder folder, Blueprint life, Ids ids)
      throws IOException {
    Map<String, Path> paths = new TreeMap<>();
    if (ids.volume != null) {
      if (!has(folder, life, Item.COPY, ids.volume)
          || folder.isTorn(life, new Copy(folder.host(), ids.volume))) {
        throw new NoSuchFileException("a complete volume");
      }
      paths.put(VOLUME, folder.volume(life, ids.volume));
      if (Files.exists(folder.progress(life, ids.volume))) {
        paths.put(PROGRESS, folder.progress(life, ids.volume));
      }
    }
    if (has(folder, life, Item.SAVED, ids.savedBy)) {
      paths.put(MEMORY, folder.saved(life, ids.savedBy));
    } else if (has(folder, life, Item.STORE, ids.store)) {
      list(folder.store(life, ids.store).path())
          .forEach(it -> paths.put(STORE + it.getFileName(), it));
    } else if (ids.savedBy != null) {
      throw new NoSuchFileException("the machine's memory");
    }
    list(folder.guest(life)).forEach(it -> paths.put(GUEST + it.getFileName(), it));
    return paths;
  }

  private static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }
}
