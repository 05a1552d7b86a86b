package vmft.cli;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** What an operator expects of releases. It knows nothing of histories, wishes and plans. */
final class ReleaseModel {
  /** What a service is made of. */
  record Service(String image, Map<String, String> variables) {
    Service withImage(String other) {
      return new Service(other, variables);
    }

    Service withVariable(String key, String value) {
      Map<String, String> more = new TreeMap<>(variables);
      more.put(key, value);
      return new Service(image, more);
    }

    boolean isBroken() {
      return image.startsWith("broken");
    }
  }

  /** A service that has worked under a number. */
  record Good(long number, Service service) {}

  private final List<Good> worked = new ArrayList<>();

  /** The files in the service's volume, which no release touches. */
  private final Set<String> data = new TreeSet<>();

  /** The files outside it, which belong to the container that has written them. */
  private final Map<Service, Set<String>> ownFiles = new HashMap<>();

  /** What runs, or keeps failing. */
  private Service present;

  private long number;
  private boolean lastHasWorked = true;

  ReleaseModel(Service first) {
    present = first;
    worked.add(new Good(0, first));
  }

  /** A restore returns all that the volume had. */
  ReleaseModel copy() {
    ReleaseModel copy = new ReleaseModel(present);
    copy.worked.clear();
    copy.worked.addAll(worked);
    copy.data.addAll(data);
    ownFiles.forEach((service, files) -> copy.ownFiles.put(service, new TreeSet<>(files)));
    copy.number = number;
    copy.lastHasWorked = lastHasWorked;
    return copy;
  }

  Service present() {
    return present;
  }

  long number() {
    return number;
  }

  /** The service writes a file in both places. */
  void write(String name) {
    data.add(name);
    ownFiles.computeIfAbsent(present, _ -> new TreeSet<>()).add(name);
  }

  Set<String> data() {
    return data;
  }

  Set<String> ownFiles() {
    return ownFiles.getOrDefault(present, Set.of());
  }

  Service lastGood() {
    return worked.getLast().service;
  }

  boolean runs(Service service) {
    return lastHasWorked && present.equals(service);
  }

  void begin(Service next) {
    present = next;
    number++;
    lastHasWorked = false;
  }

  void end(boolean withdraws) {
    if (!present.isBroken()) {
      worked.add(new Good(number, present));
      lastHasWorked = true;
    } else if (withdraws) {
      boot();
    }
  }

  /** A boot runs nothing that has not worked. */
  void boot() {
    present = lastGood();
  }

  /** Forgets a release that has gone to make room. The last good one stays. */
  void giveUp(long release) {
    worked.removeIf(it -> it.number == release && !it.equals(worked.getLast()));
  }

  /**
   * Returns where a rollback goes.
   *
   * @param kept the numbers on the volume, which matter only after it has given releases up
   */
  Optional<Good> rollback(Optional<List<Long>> kept) {
    return worked.reversed().stream()
        .filter(it -> kept.stream().allMatch(numbers -> numbers.contains(it.number)))
        .filter(it -> !lastHasWorked || !it.service.equals(present))
        .findFirst();
  }

  Optional<Service> numbered(long release) {
    return worked.stream().filter(it -> it.number == release).map(Good::service).findFirst();
  }
}
