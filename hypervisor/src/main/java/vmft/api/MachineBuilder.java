package vmft.api;

import java.nio.file.Path;

/**
 * The settings of a new machine; see {@link VirtualMachine#of}. They override those of a guest's
 * folder. {@link #start} checks them.
 */
public interface MachineBuilder {
  /**
   * Replaces the guest.
   *
   * @param guest as for {@link VirtualMachine#of}
   * @return this builder
   */
  MachineBuilder guest(Path guest);

  /**
   * Gives the kernel an initial file system.
   *
   * @param file passed on as it is
   * @return this builder
   */
  MachineBuilder initrd(Path file);

  /**
   * Sets the kernel's command line.
   *
   * @param arguments up to 1024 printable ASCII characters (default none)
   * @return this builder
   */
  MachineBuilder bootArguments(String arguments);

  /**
   * Sets the size of RAM, which lies outside the Java heap.
   *
   * @param size 4 to 4096 (default 64)
   * @return this builder
   */
  MachineBuilder memoryMiB(int size);

  /**
   * Sets the number of virtual CPUs. They take turns, so more of them are not faster.
   *
   * @param number 1 to 8 (default 1)
   * @return this builder
   */
  MachineBuilder harts(int number);

  /**
   * Adds a virtio disk. The file never changes: the guest's writes stay in memory and go into
   * snapshots. The same applies to the disk of a guest's folder. Both need {@link
   * #discardDiskWrites}.
   *
   * @param image a raw image
   * @return this builder
   */
  MachineBuilder disk(Path image);

  /**
   * Accepts that what the guest writes to its disk ends with the machine, unless a snapshot has it.
   * Without this call, {@link #start} refuses a machine with a disk.
   *
   * @return this builder
   */
  MachineBuilder discardDiskWrites();

  /**
   * Limits the memory for what the guest writes to its disk. Further writes fail in the guest.
   *
   * @param size 1 to 65536; counts towards the JVM's limit for direct buffers (default 128)
   * @return this builder
   */
  MachineBuilder diskLimitMiB(int size);

  /**
   * Adds a device, up to 32 of them. Device number {@code n}, counted from 0, has its registers at
   * {@code 0x4000000 + n * 0x10000} and interrupt {@code 64 + n}. The device tree lists it.
   *
   * @param compatible its name in the device tree, snapshots and traces, such as {@code
   *     acme,counter}: up to 64 letters, digits and {@code ,._+-}
   * @param device in its power-on state; no machine may have got this object before
   * @return this builder
   */
  MachineBuilder device(String compatible, Device device);

  /**
   * Chooses the guest's random numbers in virtual time.
   *
   * @param seed equal seeds give equal numbers (default 0)
   * @return this builder
   */
  MachineBuilder seed(long seed);

  /**
   * Gives the guest the host's clock and random numbers, so that runs differ. Guest time then also
   * passes between calls. Without this, the guest's date starts at 2026-01-01 00:00 UTC.
   *
   * @return this builder
   */
  MachineBuilder realTime();

  /**
   * Keeps the machine away from the host's MMU. It then needs no handler of SIGSEGV and only a few
   * mappings. The guest gets the same results, but programs under Linux run slower.
   *
   * @return this builder
   */
  MachineBuilder withoutWindows();

  /**
   * Creates the machine and switches it on.
   *
   * @return a machine at instruction count 0; the caller closes it
   * @throws MachineException if a setting or a file is wrong, a machine has got one of the devices
   *     before, or this host cannot run machines
   */
  VirtualMachine start();
}
