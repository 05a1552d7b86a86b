package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.testing.HostileInput;

class CommandTest {
  private static final Command CLAIM = claim("m1", Long.MAX_VALUE, "replica-é-≠-🙂");

  private static Command claim(String machine, long term, String claimant) {
    return new Command.Set(new Term(machine, term), claimant);
  }

  @Test
  void commandsRoundTrip() throws Exception {
    for (Command command :
        new Command[] {CLAIM, Command.Probe.create(), claim("x".repeat(255), 1, "y".repeat(255))}) {
      assertThat(Command.decode(command.encode())).isEqualTo(command);
    }
  }

  @Test
  void encodingMatchesDocumentation() {
    assertThat(claim("m", 3, "ab").encode())
        .containsExactly(1, 1, 1, 'm', 0, 0, 0, 0, 0, 0, 0, 2, 2, 'a', 'b');
    assertThat(Command.Probe.create().encode()).startsWith(1, 2);
  }

  @Test
  void rejectsTruncatedCommand() {
    byte[] whole = CLAIM.encode();

    for (int length = 0; length < whole.length; length++) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> Command.decode(cut))
          .isInstanceOf(MalformedCommandException.class)
          .hasMessageContaining("expected");
    }
  }

  @Test
  void rejectsTrailingBytes() {
    byte[] longer = Arrays.copyOf(CLAIM.encode(), 100);

    assertThatThrownBy(() -> Command.decode(longer))
        .isInstanceOf(MalformedCommandException.class)
        .hasMessageContaining("expected the end of the command");
  }

  @Test
  void rejectsWhatPrecedesNoTerm() {
    for (long number : new long[] {-1, Long.MIN_VALUE, Long.MAX_VALUE}) {
      byte[] bytes = ByteBuffer.wrap(claim("m", 1, "a").encode()).putLong(4, number).array();
      assertThatThrownBy(() -> Command.decode(bytes))
          .isInstanceOf(MalformedCommandException.class)
          .hasMessage("expected the number before a term, found " + number);
    }
  }

  @Test
  void rejectsUnknownVersion() {
    assertThatThrownBy(() -> Command.decode(new byte[] {9, 2}))
        .isInstanceOf(MalformedCommandException.class)
        .hasMessage("expected command version 1, found 9");
  }

  @Test
  void anyBytesRoundTripOrAreRejected() {
    HostileInput.from(CLAIM.encode(), Command.Probe.create().encode())
        .refusedWith(MalformedCommandException.class)
        .feedTo(bytes -> assertThat(Command.decode(bytes).encode()).isEqualTo(bytes));
  }

  @Test
  void hostileRequestIsRejectedOrLacksTheKey() {
    byte[] valid = Command.Probe.create().encodeRequest();
    HostileInput.from(valid)
        .refusedWith(MalformedCommandException.class)
        .feedTo(bytes -> {
          try {
            Command.decodeRequest(bytes);
          } catch (SecurityException e) {
            assertThat(e).hasMessageNotContaining("\n");
          }
        });
  }

  @Test
  void refusesToEncodeInvalidNames() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> claim("", 1, "a").encode())
        .withMessage("expected a machine name of 1 to 255 bytes, found 0");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> claim("m", 1, "é".repeat(128)).encode())
        .withMessage("expected a claimant name of 1 to 255 bytes, found 256");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> claim("\ud800", 1, "a").encode())
        .withMessageContaining("expected a machine name in Unicode");
  }
}
