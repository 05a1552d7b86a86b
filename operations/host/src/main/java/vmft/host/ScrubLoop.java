package vmft.host;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import vmft.host.files.FileScrub;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.files.RestingVolume;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.MachineRecord;
import vmft.host.volume.Pace;
import vmft.host.volume.Scrubbed;

/**
 * Scrubs the files of this host once a day, except for the volumes that replicas use and scrub
 * themselves.
 */
record ScrubLoop(Neighbours neighbours) implements Runnable {
  @Override
  public void run() {
    try {
      while (true) {
        TimeUnit.MINUTES.sleep(1);
        neighbours.fleet().get().names().forEach(this::scrubIfDue);
      }
    } catch (InterruptedException e) {
      // closed
    }
  }

  void scrubIfDue(String name) {
    MachineFolder folder = MachineFolder.of(neighbours.hosts(), name);
    FileScrub files = new FileScrub(neighbours, folder, machine(name));
    try {
      if (files.hasFiles() && files.mark().isDue()) {
        var _ = files.run(Pace.SLOW);
      }
      Optional<RestingVolume> volume = resting(name, folder);
      if (volume.isPresent() && volume.get().files().scrubMark().isDue()) {
        Scrubbed step = new Scrubbed(0, 1, 0);
        while (!step.isLast() && resting(name, folder).isPresent()) {
          step = volume.get().scrub(step.next(), Pace.SLOW);
        }
      }
    } catch (IOException e) {
      // The machine has started or gone meanwhile, or the disk is sick, which this host reports.
    }
  }

  private MachineRecord machine(String name) {
    return neighbours.fleet().get().machine(name);
  }

  private Optional<RestingVolume> resting(String name, MachineFolder folder) {
    MachineRecord machine = machine(name);
    Optional<Blueprint> blueprint =
        machine.blueprint().filter(it -> it.volume().isPresent() && !machine.hasReplica());
    return blueprint.flatMap(it ->
        Copy.on(folder.host(), machine.currentCopies())
            .map(copy -> neighbours.volume(name, folder.volume(it, copy.id())))
            .map(files -> new RestingVolume(folder, files)));
  }
}
