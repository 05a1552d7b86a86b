package vmft.mail;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;

/**
 * What a guest says about its services and its volume, at each change and periodically.
 *
 * @param ageMillis since the replica got it
 * @param surprises what the guest has found while it prepared the containers, one line each
 * @param version null if the guest or its replica is of release 1.2 or earlier
 */
public record ServicesReport(
    long ageMillis,
    long volumeBytes,
    long volumeFreeBytes,
    List<Service> services,
    List<String> surprises,
    Version version) {
  /** The name of the service of a folder or of a single container. */
  public static final String ONLY = "main";

  private static final long STALE_MILLIS = 10_000;

  /** ext4 refuses writes a little before its last block. */
  private static final long FULL_BYTES = 1 << 20;

  /** An operator is told once less than this share of the volume is free. */
  private static final double LOW_SHARE = 0.1;

  private static final String WARNING = "#warning ";
  private static final Pattern RESTARTS = Pattern.compile("#restarts (\\S+) (\\d{1,9})");
  private static final Pattern IMAGE = Pattern.compile("#image ([\\w.-]{1,64}) (\\S{1,1000})");
  private static final Pattern VERSION = Pattern.compile("#version (\\d{1,9})");
  private static final Pattern UPDATE_RUNS = Pattern.compile("#update runs ?([\\w.-]{0,64})");
  private static final Pattern UPDATE_FAILED = Pattern.compile("#update failed (.*)");
  private static final Pattern LINE =
      Pattern.compile("([\\w.-]{1,64}) ([a-z]{1,16})(?: (.{0,300}).*)?");

  /**
   * One service.
   *
   * @param state waiting, starting, running, healthy, unhealthy, restarting, completed, failed or
   *     stopped
   * @param detail for people; may be empty
   * @param restarts since the boot, or since an operator has restarted it
   */
  public record Service(String name, String state, String detail, int restarts) {
    /** Whether it has a container to run commands in. */
    public boolean runs() {
      return Set.of("starting", "running", "healthy", "unhealthy").contains(state);
    }

    public boolean isPending() {
      return state.equals("waiting") || state.equals("starting");
    }

    public boolean hasProblem() {
      return Set.of("unhealthy", "restarting", "failed").contains(state);
    }

    /** Problems are in capitals, like those of a machine. */
    public String sentence() {
      String word = hasProblem() ? state.toUpperCase(Locale.ROOT) : state;
      return "%s %s %s%s"
          .formatted(
              name.equals(ONLY) ? "its service" : "service " + name,
              state.equals("completed") || state.equals("failed") ? "has" : "is",
              word,
              detail.isEmpty() ? "" : (state.equals("waiting") ? " " : ": ") + detail);
    }
  }

  /**
   * The latest release of the services.
   *
   * @param number 0 for the first one
   * @param images of the containers that serve, by service
   * @param updating the service that an update is busy with; empty for none in particular, and null
   *     if no update runs
   * @param failure of the update to this release; or null
   */
  public record Version(long number, Map<String, String> images, String updating, String failure) {
    public Version {
      images = images == null ? Map.of() : images;
    }

    private static Version parse(List<String> lines) {
      Map<String, String> images = new LinkedHashMap<>();
      matches(IMAGE, lines).forEach(it -> images.put(it.group(1), it.group(2)));
      Function<Pattern, String> first =
          it -> matches(it, lines).findFirst().map(line -> line.group(1)).orElse(null);
      String number = first.apply(VERSION);
      return number == null
          ? null
          : new Version(
              Long.parseLong(number), images, first.apply(UPDATE_RUNS), first.apply(UPDATE_FAILED));
    }

    /** Returns the images in the form of {@link vmft.host.records.Setting#SERVICES}. */
    public String imageNames() {
      return images.entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
    }

    /** Whether the update to this release has succeeded. */
    public boolean hasWorking(long release) {
      return number == release && updating == null && failure == null;
    }

    /** Whether the update has failed, and the last release that has worked runs instead. */
    public boolean wasWithdrawn() {
      return failure != null && failure.endsWith(" runs again"); // see write_plan in the runtime
    }

    /** Describes the last update, or returns empty before the first. */
    public Optional<String> sentence() {
      if (number == 0) {
        return Optional.empty();
      } else if (updating != null) {
        return Optional.of(
            "update %d is under way%s"
                .formatted(
                    number,
                    updating.isEmpty() || updating.equals(ONLY) ? "" : ", at service " + updating));
      }
      return failure != null
          ? Optional.of("update %d has FAILED: %s".formatted(number, failure))
          : Optional.of("update %d is complete".formatted(number));
    }
  }

  /** The report of an earlier release. */
  public ServicesReport(
      long ageMillis,
      long volumeBytes,
      long volumeFreeBytes,
      List<Service> services,
      List<String> surprises) {
    this(ageMillis, volumeBytes, volumeFreeBytes, services, surprises, null);
  }

  /** Reports also come from other hosts. */
  public ServicesReport {
    services =
        services == null
            ? List.of()
            : services.stream()
                .filter(
                    it -> it != null && it.name != null && it.state != null && it.detail != null)
                .toList();
    surprises =
        surprises == null ? List.of() : surprises.stream().filter(Objects::nonNull).toList();
  }

  /** Skips lines that it does not understand. */
  static Optional<ServicesReport> parse(byte[] message, Duration age) {
    ByteBuffer bytes = ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN);
    if (bytes.remaining() < 2 * Long.BYTES) {
      return Optional.empty();
    }
    long size = bytes.getLong();
    long free = bytes.getLong();
    List<String> lines =
        ISO_8859_1.decode(bytes).toString().replaceAll("[^\n -~]", "?").lines().toList();
    Map<String, Integer> restarts = new HashMap<>();
    matches(RESTARTS, lines)
        .forEach(it -> restarts.put(it.group(1), Integer.parseInt(it.group(2))));
    List<Service> services =
        matches(LINE, lines)
            .map(it ->
                new Service(
                    it.group(1),
                    it.group(2),
                    Objects.toString(it.group(3), ""),
                    restarts.getOrDefault(it.group(1), 0)))
            .toList();
    List<String> surprises =
        lines.stream()
            .filter(it -> it.startsWith(WARNING))
            .map(it -> it.substring(WARNING.length()))
            .toList();
    return Optional.of(
        new ServicesReport(age.toMillis(), size, free, services, surprises, Version.parse(lines)));
  }

  private static Stream<Matcher> matches(Pattern pattern, List<String> lines) {
    return lines.stream().map(pattern::matcher).filter(Matcher::matches);
  }

  /** Whether two messages have the same services in the same states. */
  static boolean haveSameServices(byte[] one, byte[] other) {
    int start = Math.min(2 * Long.BYTES, Math.min(one.length, other.length));
    return Arrays.equals(one, start, one.length, other, start, other.length)
        || parse(one, Duration.ZERO)
            .map(ServicesReport::services)
            .equals(parse(other, Duration.ZERO).map(ServicesReport::services));
  }

  /** Whether the boot has started no service; see {@link vmft.host.records.BootWish#held}. */
  public boolean isHeld() {
    return services.isEmpty() && version != null;
  }

  /** Why the services do not all work as their release says, or empty if they do. */
  public Optional<String> obstacle() {
    return outage()
        .or(this::pending)
        .or(() ->
            Optional.ofNullable(version)
                .filter(it -> it.updating != null)
                .map(it -> it.sentence().orElse("its services are starting")));
  }

  public boolean isStale() {
    return ageMillis > STALE_MILLIS;
  }

  public boolean isVolumeFull() {
    return volumeBytes > 0 && volumeFreeBytes < FULL_BYTES;
  }

  public boolean isVolumeLow() {
    return volumeFreeBytes < LOW_SHARE * volumeBytes;
  }

  /** The restarts of all services together. */
  public long restarts() {
    return services.stream().mapToLong(Service::restarts).sum();
  }

  /** What is wrong with the first service that has a problem. */
  public Optional<String> problem() {
    return services.stream()
        .filter(Service::hasProblem)
        .findFirst()
        .map(it -> it.sentence() + (isVolumeFull() ? ", and " + volumeSentence() : ""));
  }

  /** Returns the {@link #problem}, or that the guest has stopped reporting. */
  public Optional<String> outage() {
    return isStale() || isHeld() ? Optional.of(lines().getFirst()) : problem();
  }

  /**
   * The surprises, and one more: a daemon in the background looks like a job that has succeeded.
   */
  public List<String> warnings() {
    boolean haveEnded =
        !services.isEmpty() && services.stream().allMatch(it -> it.state.equals("completed"));
    return Stream.concat(
            surprises.stream(),
            Stream.of(
                    "every service has already exited with 0. A server must stay in the foreground, as with nginx -g 'daemon off;'")
                .filter(it -> haveEnded))
        .toList();
  }

  /** The state of the first service that is still starting. */
  public Optional<String> pending() {
    return services.stream().filter(Service::isPending).findFirst().map(Service::sentence);
  }

  /** Returns the lines for {@code vmft status}. */
  public List<String> lines() {
    if (isStale()) {
      return List.of(
          "the state of its services is UNKNOWN: its guest has been silent for %d s"
              .formatted(ageMillis / 1000));
    }
    return Stream.of(
            isHeld()
                ? Stream.of(
                    Program.named(
                        "its services wait for the release of a command; ./vmft start runs the last one"))
                : services.stream().map(Service::sentence),
            Optional.ofNullable(version).flatMap(Version::sentence).stream(),
            Stream.of(volumeSentence()),
            surprises.stream().map(it -> "WARNING: " + it))
        .flatMap(it -> it)
        .toList();
  }

  public String volumeSentence() {
    return isVolumeFull()
        ? Program.named(
            "its volume is FULL; to enlarge it, repeat ./vmft up with a larger --volume")
        : "its volume has %,d of %,d MiB free".formatted(volumeFreeBytes >> 20, volumeBytes >> 20);
  }
}
