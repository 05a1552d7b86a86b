package vmft.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import vmft.api.MachineException.Reason;
import vmft.setup.TestGuests;

/** What the tests of the library share. */
final class Machines {
  static final Duration SECOND = Duration.ofSeconds(1);

  private Machines() {}

  static MachineBuilder guest(String name) {
    return VirtualMachine.of(TestGuests.path(name)).memoryMiB(8);
  }

  static AbstractThrowableAssert<?, ? extends Throwable> assertFails(
      Reason reason, ThrowingCallable call) {
    return assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            MachineException.class,
            e -> assertThat(e.reason()).as(e.getMessage()).isEqualTo(reason));
  }
}
