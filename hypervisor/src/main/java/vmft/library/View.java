package vmft.library;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import vmft.amd64.Amd64Hart;
import vmft.api.Hart;
import vmft.api.MachineView;
import vmft.api.Memory;
import vmft.engine.CpuState;
import vmft.engine.GuestClock;
import vmft.machine.Machine;
import vmft.riscv64.GuestAddresses;

/** Shows a machine that another class runs. */
public class View implements MachineView {
  private final Machine machine;
  private final Memory memory = new Ram(() -> machine().memory());
  private boolean closed;

  public View(Machine machine) {
    this.machine = machine;
  }

  final Machine machine() {
    if (closed) {
      throw new IllegalStateException("the machine is closed");
    }
    return machine;
  }

  final boolean isClosed() {
    return closed;
  }

  /** Frees the machine, and closes the files that are not null. */
  final void free(AutoCloseable... files) {
    closed = true;
    machine.close();
    Failures.closeAll(files);
  }

  @Override
  public long count() {
    return machine().count();
  }

  /** Guest time in ticks of 100 ns. */
  long ticks() {
    return machine().guestTicks();
  }

  @Override
  public Duration time() {
    return Duration.ofNanos(ticks()).multipliedBy(GuestClock.NANOS_PER_TICK);
  }

  @Override
  public List<Hart> harts() {
    List<CpuState> states = machine().harts();
    return IntStream.range(0, states.size()).mapToObj(i -> states.get(i).asHart(i)).toList();
  }

  @Override
  public Hart hart() {
    return machine().hart().asHart(machine.running());
  }

  @Override
  public Memory memory() {
    return memory;
  }

  @Override
  public OptionalLong translate(Hart hart, long address) {
    if (hart instanceof Amd64Hart own) {
      long physical = own.state().physical(address, machine().memory());
      return machine.memory().contains(physical, 1)
          ? OptionalLong.of(physical)
          : OptionalLong.empty();
    }
    long physical = GuestAddresses.physical(address, hart, machine().memory());
    return physical == 0 ? OptionalLong.empty() : OptionalLong.of(physical);
  }

  @Override
  public OptionalInt exitCode() {
    return machine().poweredOff() ? OptionalInt.of(machine.exitCode()) : OptionalInt.empty();
  }

  @Override
  public Optional<String> crash() {
    return machine().dead() ? Optional.of(machine.stopDetail()) : Optional.empty();
  }

  @Override
  public String digest() {
    return machine().digest(true).toString();
  }
}
