package vmft.engine.jit.platform;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.sun.jna.Function;
import com.sun.jna.Library;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.util.Map;
import vmft.engine.EngineUnavailableException;

/**
 * Calls machine code. A JNA call would cost more than the code that it calls, so this binds a
 * native method to a jump instruction with JNI's own {@code RegisterNatives}, which needs no C
 * library.
 */
public final class NativeCall {
  private static final int JNI_VERSION = 0x10008;
  private static final int GET_ENV = 6; // indices into JNI's function tables
  private static final int REGISTER_NATIVES = 215;

  private static boolean bound;

  private NativeCall() {}

  /**
   * Jumps to {@code entry}, which finds the other arguments in rdx and rcx, as the C calling
   * convention has it.
   */
  public static native void enter(long hart, long code, long entry);

  public static synchronized void bind() {
    if (!bound) {
      register(jump().address());
      bound = true;
    }
  }

  /** {@code jmp r8}: the fifth argument, after JNI's own two. */
  private static NativeMemory jump() {
    NativeMemory code = NativeMemory.code("vmft-code", 4096);
    code.bytes().put(0, new byte[] {0x41, (byte) 0xff, (byte) 0xe0});
    return code;
  }

  private static void register(long code) {
    NativeMemory table = NativeMemory.data(4096);
    int name = 64;
    int signature = 96;
    table.bytes().put(name, "enter".getBytes(US_ASCII));
    table.bytes().put(signature, "(JJJ)V".getBytes(US_ASCII));
    table.bytes().putLong(0, table.address() + name);
    table.bytes().putLong(8, table.address() + signature);
    table.bytes().putLong(16, code);
    Pointer environment = environment();
    Object error =
        method(environment, REGISTER_NATIVES)
            .invoke(
                Integer.class,
                new Object[] {environment, NativeCall.class, new Pointer(table.address()), 1},
                Map.of(Library.OPTION_ALLOW_OBJECTS, true));
    if (!error.equals(0)) {
      throw unavailable("RegisterNatives returned " + error);
    }
  }

  /** The JNI environment of this thread. */
  private static Pointer environment() {
    NativeMemory out = NativeMemory.data(4096);
    Pointer first = new Pointer(out.address());
    int error =
        NativeLibrary.getInstance(System.getProperty("java.home") + "/lib/server/libjvm.so")
            .getFunction("JNI_GetCreatedJavaVMs")
            .invokeInt(new Object[] {first, 1, first.share(8)});
    if (error != 0) {
      throw unavailable("JNI_GetCreatedJavaVMs returned " + error);
    }
    Pointer machine = first.getPointer(0);
    error = method(machine, GET_ENV).invokeInt(new Object[] {machine, first, JNI_VERSION});
    if (error != 0) {
      throw unavailable("GetEnv returned " + error);
    }
    Pointer environment = first.getPointer(0);
    out.free();
    return environment;
  }

  private static Function method(Pointer object, int index) {
    return Function.getFunction(object.getPointer(0).getPointer(8L * index));
  }

  private static EngineUnavailableException unavailable(String why) {
    return new EngineUnavailableException(
        "engine jit: cannot call generated code: " + why + "; use --engine interpreter");
  }
}
