package vmft.api;

import java.nio.file.Path;

/**
 * Loads a snapshot or a trace; see {@link VirtualMachine#from}. The file has the machine's
 * settings. It names the guest's files by path and digest, so name only those that have moved.
 */
public interface MachineLoader {
  /**
   * Replaces the file to load.
   *
   * @param file a snapshot or a trace
   * @return this loader
   */
  MachineLoader file(Path file);

  /**
   * Says where the guest is.
   *
   * @param guest as for {@link VirtualMachine#of}
   * @return this loader
   */
  MachineLoader guest(Path guest);

  /**
   * Says where the initial file system is.
   *
   * @param file with the same content as before
   * @return this loader
   */
  MachineLoader initrd(Path file);

  /**
   * Says where the disk image is.
   *
   * @param image with the same content as before
   * @return this loader
   */
  MachineLoader disk(Path image);

  /**
   * Says where the snapshot is with which a trace starts.
   *
   * @param file written together with the trace
   * @return this loader
   */
  MachineLoader snapshot(Path file);

  /**
   * Adds the next device. The machine needs the devices that it had, in the same order.
   *
   * @param compatible as for {@link MachineBuilder#device}
   * @param device in its power-on state; no machine may have got this object before
   * @return this loader
   */
  MachineLoader device(String compatible, Device device);

  /**
   * Chooses the random numbers of a restored machine; see {@link MachineBuilder#seed}.
   *
   * @param seed with that of the saved machine, both continue alike (default 0)
   * @return this loader
   */
  MachineLoader seed(long seed);

  /**
   * Gives a restored machine the host's clock; see {@link MachineBuilder#realTime}.
   *
   * @return this loader
   */
  MachineLoader realTime();

  /**
   * Keeps the machine away from the host's MMU; see {@link MachineBuilder#withoutWindows}.
   *
   * @return this loader
   */
  MachineLoader withoutWindows();

  /**
   * Continues the machine of a snapshot.
   *
   * @return a machine that stands where the saved one stood; the caller closes it
   * @throws MachineException if a file or a device is wrong or missing
   */
  VirtualMachine restore();

  /**
   * Opens a trace.
   *
   * @return a replay that stands at the start of the trace; the caller closes it
   * @throws MachineException if a file or a device is wrong or missing, the trace needs another
   *     release of vmft, or {@link #seed} or {@link #realTime} was called
   */
  Replay replay();
}
