package vmft.host.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.volume.VolumeFiles;
import vmft.image.GuestFiles;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.nbd.store.BlockStore;
import vmft.playback.StoredPast;
import vmft.replica.runtime.VolumeOfStore;
import vmft.run.GuestCache;
import vmft.run.GuestFile;
import vmft.store.SnapshotFile;
import vmft.store.StoreException;
import vmft.store.StoreFolder;
import vmft.store.StoredLog.Cut;
import vmft.tls.Hosts;
import vmft.trace.TraceException;

/** The past of a durable machine, from this host's store. It needs no other host. */
public final class FlightRecorder {
  private static final DateTimeFormatter CLOCK =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT)
          .withZone(ZoneId.systemDefault());

  /** A machine that runs logs something every second. */
  private static final long GAP_MILLIS = 5_000;

  private final String name;
  private final StoreFolder store;
  private final Optional<Path> volume;
  private final Supplier<Optional<Stores>> stores;

  /**
   * Which stores count, as the arbiter knows it.
   *
   * @param others hosts
   */
  private record Stores(boolean here, List<String> others) {
    static Stores of(MachineRecord machine, String host) {
      List<String> all = machine.currentStores().stream().map(Copy::host).toList();
      return new Stores(all.contains(host), all.stream().filter(it -> !it.equals(host)).toList());
    }
  }

  /** Something that reads the past. */
  @FunctionalInterface
  public interface Reader<T> {
    T read(StoredPast past) throws IOException;
  }

  private FlightRecorder(
      String name, StoreFolder store, Optional<Path> volume, Supplier<Optional<Stores>> stores) {
    this.name = name;
    this.store = store;
    this.volume = volume;
    this.stores = stores;
  }

  /**
   * @param arbiter asked only if the store lacks something; empty without a majority
   * @return empty unless this host has a store of such a machine
   */
  public static Optional<FlightRecorder> find(
      Hosts hosts, String name, Function<String, Optional<MachineRecord>> arbiter) {
    if (!Records.MACHINE_NAME.matcher(name).matches()) {
      return Optional.empty();
    }
    MachineFolder folder = MachineFolder.of(hosts, name);
    try {
      Optional<Blueprint> blueprint = folder.remembered();
      if (blueprint.isEmpty()) {
        return Optional.empty();
      }
      Optional<Path> volume = folder.lastVolume(blueprint.get()).filter(Files::exists);
      Supplier<Optional<Stores>> stores =
          () -> arbiter.apply(name).map(machine -> Stores.of(machine, folder.host()));
      return folder
          .lastStore(blueprint.get())
          .map(it -> new FlightRecorder(name, it, volume, stores));
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED,
          "cannot read %s: %s".formatted(folder.path(), TraceException.reason(e)),
          e);
    }
  }

  /** Says where to type a command that needs a store. */
  public static VmftException missing(MachineRecord machine) {
    if (machine.described().filter(it -> it.blueprint().isDurable()).isEmpty()) {
      return VmftException.badInput(
          Program.named(
              "%s keeps no past. For that: ./vmft stop %1$s, then ./vmft up %1$s --durable"),
          machine.name());
    }
    List<String> hosts = machine.stores().stream().map(Copy::host).toList();
    return VmftException.badInput(
        "this host has no store of %s; type this command on %s",
        machine.name(), hosts.isEmpty() ? "a host that has run it" : String.join(" or ", hosts));
  }

  /**
   * @param operator learns how far the past reaches, and what is damaged
   */
  public <T> T read(Consumer<String> operator, Reader<T> reader) {
    try (StoredPast past = new StoredPast(store, store.path())) {
      past.damage().forEach(it -> operator.accept("WARNING: " + it));
      long last = past.cutAt(Long.MAX_VALUE).map(Cut::millis).orElse(past.firstMillis());
      operator.accept(
          "This host has %s from %s to %s."
              .formatted(name, clock(past.firstMillis()), clock(last)));
      return reader.read(past);
    } catch (StoreException | IllegalArgumentException e) {
      throw new VmftException(
          Failure.FAILED,
          "the store of %s in %s: %s%s".formatted(name, store.path(), e.getMessage(), otherStore()),
          e);
    } catch (IOException e) {
      throw new VmftException(Failure.FAILED, e.getMessage(), e);
    }
  }

  /**
   * The last point of the past by that time.
   *
   * @param operator is warned if that is long before
   * @throws VmftException if the past begins later, or another host has continued it
   */
  public Cut cutAt(StoredPast past, Instant time, Consumer<String> operator) {
    long millis = time.toEpochMilli();
    Cut cut =
        past.cutAt(millis)
            .orElseThrow(() ->
                VmftException.badInput(
                    "this host has %s only from %s on, not at %s; choose a later time%s",
                    name, clock(past.firstMillis()), clock(millis), otherStore()));
    if (millis - cut.millis() <= GAP_MILLIS) {
      return cut;
    }
    if (past.cutAt(Long.MAX_VALUE).equals(Optional.of(cut))) {
      Optional<Stores> known = stores.get().filter(it -> !it.here && !it.others.isEmpty());
      if (known.isPresent()) {
        throw VmftException.badInput(
            "this host has %s only until %s, not at %s; type this command on %s, or choose an earlier time",
            name, clock(cut.millis()), clock(millis), String.join(" or ", known.get().others));
      }
    }
    operator.accept(
        "WARNING: this host has nothing of %s between %s and %s, so the earlier time counts."
            .formatted(name, clock(cut.millis()), clock(millis)));
    return cut;
  }

  /** The end of a message about something that this store lacks. */
  private String otherStore() {
    return stores
        .get()
        .filter(it -> !it.others.isEmpty())
        .map(it ->
            ". On several computers, also try this command on " + String.join(" or ", it.others))
        .orElse("");
  }

  /**
   * Saves the machine as it was, and its volume beside it.
   *
   * @return one line for the operator
   */
  public String save(Instant time, Path file, Consumer<String> operator) {
    return read(
        operator,
        past -> {
          Cut cut = cutAt(past, time, operator);
          Path image = SnapshotFile.volumeOf(file);
          Path unfinished = image.resolveSibling(image.getFileName() + DurableFile.UNFINISHED);
          try {
            write(past, cut, file, unfinished);
          } catch (IOException e) {
            throw new IOException(
                "cannot write %s: %s".formatted(file, TraceException.reason(e)), e);
          } finally {
            Files.deleteIfExists(unfinished);
          }
          return Program.named(
                  "Saved %s as it was at %s%s. To start a copy: ./vmft run --from %s%s")
              .formatted(
                  name,
                  clock(cut.millis()),
                  volume.isEmpty() ? "" : ", with its volume in " + image,
                  file,
                  volume.isEmpty() ? "" : " --discard-writes");
        });
  }

  private void write(StoredPast past, Cut cut, Path file, Path image) throws IOException {
    try (BlockStore copy = volume.isEmpty() ? null : new VolumeFiles(volume.get()).copyTo(image);
        Machine machine = past.machineAt(cut, Optional.ofNullable(copy).map(VolumeOfStore::new))) {
      if (machine.poweredOff()) {
        throw VmftException.badInput("%s was off at that time; choose an earlier one", name);
      }
      String guest = keepGuest(past.identity(), past.machine().files());
      if (copy != null) {
        copy.flush();
        Files.deleteIfExists(file); // an older snapshot must never meet this volume
        DurableFile.rename(image, SnapshotFile.volumeOf(file));
      }
      var _ = machine.takeOutputs();
      SnapshotFile.write(file, past.identity(), guest, machine);
    }
  }

  /** The machine's own copy of its guest goes when the machine is removed. */
  private static String keepGuest(MachineIdentity machine, GuestFiles files) throws IOException {
    GuestCache cache = GuestCache.ofUser(System.getenv());
    Map<Path, Path> copies = new HashMap<>();
    for (GuestFile file : GuestFile.of(machine, files)) {
      copies.put(file.path(), cache.add(file, file.path()));
    }
    return files.map(copies::get).text();
  }

  private static String clock(long millis) {
    return CLOCK.format(Instant.ofEpochMilli(millis));
  }
}
