package vmft.amd64;

import java.util.Objects;
import java.util.OptionalLong;
import vmft.api.Hart;

/** A hart's state as the library shows it. */
public record Amd64Hart(int number, Amd64State state) implements Hart {
  private static final int REGISTERS = 16;

  @Override
  public Mode mode() {
    return (state.get(Reg.CS) & 3) == 3 ? Mode.USER : Mode.SUPERVISOR;
  }

  @Override
  public long pc() {
    return state.pc();
  }

  @Override
  public long x(int register) {
    return state.words()[Objects.checkIndex(register, REGISTERS)];
  }

  @Override
  public long f(int register) {
    return state.words()[Amd64State.VECTORS + 4 * Objects.checkIndex(register, REGISTERS)];
  }

  @Override
  public OptionalLong csr(int address) {
    return switch (address) {
      case 0 -> OptionalLong.of(state.get(Reg.CR0));
      case 2, 3, 4 -> OptionalLong.of(state.get(Reg.CR2.plus(address - 2)));
      case 0xc000_0080 -> OptionalLong.of(state.get(Reg.EFER));
      case 0xc000_0100, 0xc000_0101, 0xc000_0102 ->
          OptionalLong.of(state.get(Reg.FS_BASE.plus(address - 0xc000_0100)));
      default -> OptionalLong.empty();
    };
  }

  @Override
  public String toString() {
    return "hart %d at 0x%x in %s mode".formatted(number, pc(), mode());
  }
}
