package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.channel.netty.ChannelServer;
import vmft.channel.netty.Responder;
import vmft.control.ReplicaRequest;
import vmft.control.ReplicaRequest.Kind;
import vmft.core.Sha256;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Progress;
import vmft.host.records.Records;
import vmft.host.volume.DamageLog;
import vmft.host.volume.Pace;
import vmft.host.volume.Scrubbed;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
import vmft.json.Json;
import vmft.tls.TlsSettings;
import vmft.volume.CheckedImage;
import vmft.volume.CheckedImage.Observer;
import vmft.volume.Layout;

/**
 * Lets other hosts read the files of machines that do not run; {@link RemoteOriginal} is the
 * client. A question is a machine's name, a blank, and an order with a {@link Request} or a {@link
 * VolumeQuestion}, or an order for its {@link ConsoleRooms}. The question {@value #FINDINGS} asks
 * for this host's {@link DamageLog}.
 *
 * @param folders by the name of their machine
 */
public record CopyServer(Neighbours neighbours, Function<String, MachineFolder> folders)
    implements Responder {
  static final String FINDINGS = "findings";

  /** The most copies of a host that are considered, including those that are set aside. */
  private static final int MAX_COPIES = 4;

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
   */
  record Request(Ids ids, String file, String stamp) {}

  /**
   * @param files their sizes, by name
   * @param stamp changes when any of them does
   * @param volume its {@link Progress}, like the next one
   * @param checksums always true; a host of release 1.3 needs it
   */
  record Listing(
      Map<String, Long> files, String stamp, String volume, String store, boolean checksums) {}

  public CopyServer(Neighbours neighbours) {
    this(neighbours, name -> MachineFolder.of(neighbours.hosts(), name));
  }

  public ChannelServer listen(HostAndPort address, TlsSettings tls) throws IOException {
    return ChannelServer.listen(address, tls, this, Delivery::turnAway);
  }

  @Override
  public InputStream to(String subject) throws IOException {
    if (subject.equals(FINDINGS)) {
      return new ByteArrayInputStream(DamageLog.text(neighbours.log().read()).getBytes(UTF_8));
    }
    String[] words = subject.split(" ", 2);
    String name = words[0];
    ReplicaRequest order =
        Optional.of(name)
            .filter(it -> words.length == 2 && Records.MACHINE_NAME.matcher(it).matches())
            .flatMap(it -> ReplicaRequest.fromOrder(words[1], neighbours.hosts().machine(it)))
            .filter(
                it -> Set.of(Kind.FILES, Kind.LOGS, Kind.ARCHIVE, Kind.VOLUME).contains(it.kind()))
            .orElseThrow(() -> new IOException("expected a request with the key of a machine"));
    if (order.kind() == Kind.LOGS) {
      return new ByteArrayInputStream(folders.apply(name).consoleRecords(order.argument()));
    }
    try {
      if (order.kind() == Kind.ARCHIVE) {
        Path file = MachineFolder.archiveSettings(neighbours.hosts(), name);
        return Files.exists(file) ? Files.newInputStream(file) : InputStream.nullInputStream();
      }
      return order.kind() == Kind.VOLUME
          ? new ByteArrayInputStream(answer(name, VolumeQuestion.from(order)))
          : answer(
              name,
              Json.read(order.argument(), Request.class)
                  .filter(it -> it.ids != null)
                  .orElseThrow(() -> new IOException("expected a request for files")));
    } catch (NoSuchFileException e) {
      throw new IOException(neighbours.hosts().self() + " lacks " + e.getFile(), e);
    }
  }

  private byte[] answer(String name, VolumeQuestion question) throws IOException {
    MachineFolder folder = folders.apply(name);
    return switch (question.kind()) {
      case BLOCKS -> blocks(folder, question.at());
      case VERIFY_FILES -> {
        FileScrub files = new FileScrub(neighbours, folder, neighbours.fleet().get().machine(name));
        yield json(new Scrubbed(0, 0, files.run(Pace.FULL)));
      }
      case VERIFY ->
          json(
              new RestingVolume(folder, volume(name, question))
                  .scrub(question.region(), Pace.FULL));
      case SUMMARIES, DIFFERENCES -> {
        try (CheckedImage image = volume(name, question).peek(question.key(), Observer.NONE)) {
          yield question.answerFrom(image);
        }
      }
    };
  }

  private static byte[] json(Object value) {
    return Json.line(value).getBytes(UTF_8);
  }

  private VolumeFiles volume(String name, VolumeQuestion question) throws IOException {
    MachineFolder folder = folders.apply(name);
    Blueprint life = life(folder, question.life());
    if (!has(folder, life, Item.COPY, question.copy())) {
      throw new NoSuchFileException("that volume");
    }
    return neighbours.volume(name, folder.volume(life, question.copy()));
  }

  /** The asking host checks them, so it does not matter how old they are, or who uses them. */
  private static byte[] blocks(MachineFolder folder, long offset) throws IOException {
    ByteBuffer all = ByteBuffer.allocate(MAX_COPIES * Layout.REGION_BYTES);
    for (Blueprint life : folder.lives()) {
      for (String copy : folder.list(life, Item.COPY)) {
        if (all.hasRemaining() && offset >= 0) {
          readRegion(
              folder.volume(life, copy), offset, all.slice(all.position(), Layout.REGION_BYTES));
          all.position(all.position() + Layout.REGION_BYTES);
        }
      }
    }
    return Arrays.copyOf(all.array(), all.position());
  }

  /** What cannot be read stays zeros. */
  private static void readRegion(Path image, long offset, ByteBuffer region) {
    try (FileChannel file = FileChannel.open(image)) {
      for (int at = 0; at < region.limit(); at += Layout.BLOCK_BYTES) {
        try {
          var _ = file.read(region.slice(at, Layout.BLOCK_BYTES), offset + at);
        } catch (IOException e) {
          // a bad sector
        }
      }
    } catch (IOException e) {
      // a copy that has just been renamed or deleted
    }
  }

  private static Blueprint life(MachineFolder folder, String id) throws IOException {
    return folder.lives().stream()
        .filter(it -> it.life().equals(id))
        .findFirst()
        .orElseThrow(() -> new NoSuchFileException("the machine's folder"));
  }

  private InputStream answer(String name, Request request) throws IOException {
    MachineFolder folder = folders.apply(name);
    Ids ids = request.ids;
    Blueprint life = life(folder, ids.life);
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
              progress(folder, life, Item.STORE, ids.store),
              true);
      return new ByteArrayInputStream(json(listing));
    }
    Path file = paths.get(request.file);
    if (file == null || !stamp.equals(request.stamp)) {
      throw new IOException("the files have changed");
    }
    return Files.newInputStream(file);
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
