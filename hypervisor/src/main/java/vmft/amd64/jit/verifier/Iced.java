package vmft.amd64.jit.verifier;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.dec.ByteArrayCodeReader;
import com.github.icedland.iced.x86.dec.Decoder;
import com.github.icedland.iced.x86.dec.DecoderOptions;
import com.github.icedland.iced.x86.fmt.StringOutput;
import com.github.icedland.iced.x86.fmt.intel.IntelFormatter;
import java.lang.reflect.Field;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Shorthands for the library iced. */
public final class Iced {
  private Iced() {}

  /** The values of the constants whose names match a pattern. Spaces separate alternatives. */
  public static BitSet named(Class<?> constants, String patterns) {
    Pattern pattern = Pattern.compile(patterns.strip().replaceAll("\\s+", "|"));
    BitSet values = new BitSet();
    try {
      for (Field field : constants.getFields()) {
        if (pattern.matcher(field.getName()).matches()) {
          values.set(field.getInt(null));
        }
      }
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
    return values;
  }

  public static Decoder decoder(byte[] bytes, long address, int options) {
    Decoder decoder = new Decoder(64, new ByteArrayCodeReader(bytes), options);
    decoder.setIP(address);
    return decoder;
  }

  public static String text(Instruction instruction) {
    StringOutput text = new StringOutput();
    new IntelFormatter().format(instruction, text);
    return text.toString();
  }

  /** A line with the address, the bytes and the text of the first instruction in some bytes. */
  public static String line(byte[] bytes, long address) {
    Instruction first = decoder(bytes, address, DecoderOptions.NO_INVALID_CHECK).decode();
    return "%x  %-22s %s"
        .formatted(address, HexFormat.of().formatHex(bytes, 0, first.getLength()), text(first));
  }

  /** The number of a general register, as in {@link vmft.amd64.Reg}. */
  public static int number(int register) {
    return Register.getFullRegister(register) - Register.RAX;
  }
}
