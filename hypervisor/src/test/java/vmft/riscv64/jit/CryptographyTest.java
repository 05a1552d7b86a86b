package vmft.riscv64.jit;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.engine.AddressRange;
import vmft.engine.StopReason;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.jit.isa.Csrs;

class CryptographyTest {
  private static final long RAM = 0x8000_0000L;
  private static final int WFI = 0x10500073;

  // These encodings come from the GNU assembler, with the operands a2, s4 and a1.
  private static final int PACK = 0x08ba4633;
  private static final int PACKH = 0x08ba7633;
  private static final int PACKW = 0x08ba463b;
  private static final int BREV8 = 0x687a5613;
  private static final int CLMUL = 0x0aba1633;
  private static final int CLMULR = 0x0aba2633;
  private static final int CLMULH = 0x0aba3633;
  private static final int AES64ES = 0x32ba0633;
  private static final int AES64ESM = 0x36ba0633;
  private static final int AES64DS = 0x3aba0633;
  private static final int AES64DSM = 0x3eba0633;
  private static final int AES64IM = 0x300a1613;
  private static final int AES64KS1I = 0x310a1613;
  private static final int AES64KS2 = 0x7eba0633;

  enum Way {
    GENERATED,
    HOST_WITHOUT_AES,
    INTERPRETER
  }

  private static final class NoDevices implements RiscvBus {
    @Override
    public List<AddressRange> windows() {
      return List.of();
    }

    @Override
    public long read(long address, int size) {
      throw new AssertionError(address);
    }

    @Override
    public void write(long address, int size, long value) {
      throw new AssertionError(address);
    }
  }

  private final Random random = new Random(1);
  private JitEngine engine;
  private HartState reset;

  private void create(boolean interprets) {
    engine =
        interprets
            ? JitEngine.interpreter(RAM, 4096, new NoDevices())
            : JitEngine.create(RAM, 4096, new NoDevices());
    engine.memory().putInt(RAM + 4, WFI);
    reset = engine.exportState();
    reset.csrs().put(Csrs.MTVEC, RAM + 4);
  }

  private void start(Way way) {
    create(way == Way.INTERPRETER);
    if (way == Way.HOST_WITHOUT_AES) {
      engine.addCryptography(" fma bmi2 ");
    } else {
      engine.addCryptography();
    }
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private long run(int word, long a, long b) {
    engine.memory().putInt(RAM, word);
    reset.x()[20] = a;
    reset.x()[11] = b;
    engine.importState(reset);
    assertThat(engine.run(10)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
    return engine.exportState().x()[12];
  }

  private boolean isIllegal(int word) {
    run(word, 0, 0);
    return engine.exportState().csrs().get(Csrs.MCAUSE) == 2;
  }

  @Test
  void instructionsExistOnlyOnDemand() {
    List<Integer> all =
        List.of(
            PACK, PACKH, PACKW, BREV8, CLMUL, CLMULR, CLMULH, AES64ES, AES64ESM, AES64DS, AES64DSM,
            AES64IM, AES64KS1I, AES64KS2);
    create(false);
    assertThat(all).allMatch(this::isIllegal);
    assertThat(engine.isa()).doesNotContain("zbc", "zbk", "zkn");

    engine.addCryptography();

    assertThat(all).noneMatch(this::isIllegal);
    assertThat(engine.isa().split("_", -1)).contains("zbc", "zbkb", "zbkc", "zknd", "zkne");
    assertThat(isIllegal(AES64KS1I | 11 << 20)).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void packsReversesAndMultiplies(Way way) {
    start(way);
    long a = 0x8123_4567_89ab_cdefL;
    long b = 0xfedc_ba98_7654_b291L;
    assertThat(run(PACK, a, b)).isEqualTo(0x7654_b291_89ab_cdefL);
    assertThat(run(PACKH, a, b)).isEqualTo(0x91ef);
    assertThat(run(PACKW, a, b)).isEqualTo(0xffff_ffff_b291_cdefL);
    assertThat(run(BREV8, a, b)).isEqualTo(0x81c4_a2e6_91d5_b3f7L);
    for (int i = 0; i < 10; i++, a = random.nextLong(), b = random.nextLong()) {
      BigInteger product = BigInteger.ZERO;
      for (int bit = 0; bit < Long.SIZE; bit++) {
        product =
            product.xor(new BigInteger(Long.toUnsignedString(a * (b >>> bit & 1))).shiftLeft(bit));
      }
      assertThat(run(CLMUL, a, b)).isEqualTo(product.longValue());
      assertThat(run(CLMULR, a, b)).isEqualTo(product.shiftRight(63).longValue());
      assertThat(run(CLMULH, a, b)).isEqualTo(product.shiftRight(64).longValue());
    }
  }

  @ParameterizedTest
  @EnumSource
  void encryptsAndDecryptsAsJavaDoes(Way way) throws Exception {
    start(way);
    for (int keyWords : new int[] {2, 4}) {
      long[] key = random.longs(keyWords).toArray();
      long[] plain = random.longs(2).toArray();
      int rounds = 6 + 2 * keyWords;
      long[] keys = expand(key, rounds);
      long[] inverse = new long[keys.length];
      for (int i = 0; i < keys.length; i++) {
        long word = keys[keys.length - 1 - i ^ 1];
        inverse[i] = i < 2 || i >= 2 * rounds ? word : run(AES64IM, word, 0);
      }

      long[] encrypted = cipher(plain, keys, AES64ESM, AES64ES);

      assertThat(bytes(encrypted)).isEqualTo(reference(key, plain));
      assertThat(cipher(encrypted, inverse, AES64DSM, AES64DS)).isEqualTo(plain);
    }
  }

  private long[] expand(long[] key, int rounds) {
    long[] keys = Arrays.copyOf(key, 2 * rounds + 2);
    for (int i = key.length; i < keys.length; i++) {
      int round = i % key.length == 0 ? i / key.length - 1 : 10;
      long last = i % 2 == 0 ? run(AES64KS1I | round << 20, keys[i - 1], 0) : keys[i - 1];
      keys[i] = run(AES64KS2, last, keys[i - key.length]);
    }
    return keys;
  }

  private long[] cipher(long[] block, long[] keys, int round, int lastRound) {
    long[] state = {block[0] ^ keys[0], block[1] ^ keys[1]};
    for (int i = 2; i < keys.length; i += 2) {
      int word = i + 2 < keys.length ? round : lastRound;
      state =
          new long[] {
            run(word, state[0], state[1]) ^ keys[i], run(word, state[1], state[0]) ^ keys[i + 1]
          };
    }
    return state;
  }

  @SuppressWarnings("InsecureCryptoUsage") // the bare cipher
  private static byte[] reference(long[] key, long[] block) throws Exception {
    Cipher aes = Cipher.getInstance("AES/ECB/NoPadding");
    aes.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(bytes(key), "AES"));
    return aes.doFinal(bytes(block));
  }

  private static byte[] bytes(long[] words) {
    byte[] bytes = new byte[Long.BYTES * words.length];
    ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).asLongBuffer().put(words);
    return bytes;
  }
}
