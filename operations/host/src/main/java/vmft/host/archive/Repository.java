package vmft.host.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.json.Json;

/**
 * A repository of restic. Each archive is a snapshot with one file, an {@link ArchiveTar}.
 *
 * @param variables restic's environment, which no process list shows: the repository, its password
 *     and the keys of its storage
 */
public record Repository(Map<String, String> variables) {
  /** A time as restic takes it; see {@link Restic} for its zone. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss").withZone(ZoneOffset.UTC);

  public static final String ADDRESS = "RESTIC_REPOSITORY";
  public static final String PASSWORD = "RESTIC_PASSWORD";

  private static final String FILE = "machine.tar";
  private static final String MACHINE = "machine=";
  private static final String SERIES = "series=";
  private static final String RELEASE = "release=";

  /**
   * One archive.
   *
   * @param release the number of its services' release, or empty
   */
  public record Archive(String id, Instant time, String series, String release) {}

  private record Snapshot(@JsonProperty("short_id") String id, String time, List<String> tags) {
    Archive archive() {
      return new Archive(id, OffsetDateTime.parse(time).toInstant(), tag(SERIES), tag(RELEASE));
    }

    private String tag(String key) {
      return tags.stream()
          .filter(it -> it.matches(key + "\\w{1,32}"))
          .map(it -> it.substring(key.length()))
          .findFirst()
          .orElse("");
    }
  }

  /** Takes the bytes of an archive. */
  @FunctionalInterface
  public interface Reader<T> {
    T read(InputStream archive) throws IOException;
  }

  /** The address without a password. */
  @Override
  public String toString() {
    return Restic.withoutLogin(variables.get(ADDRESS));
  }

  public boolean isAtPlaceOf(Repository other) {
    return Objects.equals(variables.get(ADDRESS), other.variables.get(ADDRESS));
  }

  /**
   * Checks the password, or creates the repository. Hosts never do that, because an empty folder
   * may be a share that is not mounted.
   *
   * @return whether it is new
   */
  public boolean openOrCreate() throws IOException {
    try {
      var _ = output("cat", "config", "--no-lock");
      return false;
    } catch (IOException e) {
      if (!e.getMessage().contains("unable to open config file")
          && !e.getMessage().contains("repository does not exist")) {
        throw e;
      }
      var _ = output("init");
      return true;
    }
  }

  /** Returns the archives of machines with this name, the oldest first. */
  public List<Archive> archivesOf(String machine) throws IOException {
    byte[] json = output("snapshots", "--json", "--no-lock", "--tag=" + MACHINE + machine);
    return Stream.of(
            Objects.requireNonNullElse(Json.parse(json, Snapshot[].class), new Snapshot[0]))
        .map(Snapshot::archive)
        .sorted(Comparator.comparing(Archive::time))
        .toList();
  }

  /**
   * Adds an archive, unless the content fails or this process dies. It then reads the archive back,
   * because restic reuses stored data without looking at it.
   *
   * @param moment before the content's own, in seconds since 1970
   */
  void add(
      String machine,
      String series,
      Optional<Long> release,
      long moment,
      DurableFile.Content content)
      throws IOException {
    Instant time = Instant.ofEpochSecond(moment);
    String tags =
        MACHINE
            + machine
            + ","
            + SERIES
            + series
            + release.map(it -> "," + RELEASE + it).orElse("");
    try (Restic restic =
        Restic.startWithInput(
            variables,
            List.of(
                "backup",
                "--stdin",
                "--stdin-filename=" + FILE,
                "--host=vmft",
                "--tag=" + tags,
                "--time=" + TIME.format(time)))) {
      OutputStream input = restic.input();
      content.writeTo(input);
      input.close();
      restic.finish();
    }
    // If a share is unmounted meanwhile, restic continues in the empty folder, and succeeds.
    Archive added =
        archivesOf(machine).stream()
            .filter(it -> it.time.equals(time) && it.series.equals(series))
            .findAny()
            .orElseThrow(() -> new Restic.Failed("the repository lacks the new archive"));
    try {
      var _ = read(added, in -> in);
    } catch (Restic.Failed e) {
      throw new Restic.Failed(
          "it cannot be read back; see restic check --read-data. " + e.getMessage());
    }
  }

  /** Deletes all but the newest archives of a series. */
  void prune(String series, int keep) throws IOException {
    var _ = output("unlock"); // only the locks of processes that have died
    List<String> forget =
        List.of(
            "forget", "--tag=" + SERIES + series, "--group-by=", "--keep-last=" + keep, "--prune");
    try (Restic restic = Restic.startLong(variables, forget)) {
      restic.output().transferTo(OutputStream.nullOutputStream());
      restic.finish();
    }
  }

  /** Reads an archive. restic checks each part of it against its hash. */
  public <T> T read(Archive archive, Reader<T> reader) throws IOException {
    try (Restic restic =
        Restic.start(variables, List.of("dump", "--no-lock", archive.id, "/" + FILE))) {
      T result = reader.read(restic.output());
      restic.output().transferTo(OutputStream.nullOutputStream());
      return result;
    }
  }

  private byte[] output(String... arguments) throws IOException {
    try (Restic restic = Restic.start(variables, List.of(arguments))) {
      return restic.output().readAllBytes();
    }
  }
}
