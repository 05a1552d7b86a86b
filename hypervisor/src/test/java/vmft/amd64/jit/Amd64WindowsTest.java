package vmft.amd64.jit;

import static com.github.icedland.iced.x86.asm.AsmRegisters.*;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static vmft.amd64.jit.Guest.CODE;
import static vmft.amd64.jit.Guest.DATA;
import static vmft.amd64.jit.Guest.NO_EXCEPTION;
import static vmft.amd64.jit.Guest.OPEN;
import static vmft.amd64.jit.Guest.PAGE;

import com.github.icedland.iced.x86.asm.CodeAssembler;
import com.github.icedland.iced.x86.asm.CodeLabel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Fault;
import vmft.engine.StopReason;
import vmft.engine.jit.memory.WindowRules;

/** Guests that try to get more from their windows than their page tables give them. */
@EnabledOnOs(architectures = "amd64")
class Amd64WindowsTest {
  /** Free pages for more page tables. */
  private static final int TABLES = 0x100_000;

  private final Guest guest = new Guest(Amd64Engine.Tuning.USUAL.eager());

  @BeforeEach
  void needsWindows() {
    assumeTrue(WindowRules.obstacle().isEmpty());
  }

  @AfterEach
  void close() {
    guest.close();
  }

  /** Counts the mappings of RAM of all machines in this process. */
  private static long mappingsOfRam() throws IOException {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/maps"))) {
      return lines.filter(line -> line.contains("vmft-ram")).count();
    }
  }

  private static void repeat(CodeAssembler a, int times, Runnable body) {
    CodeLabel top = a.createLabel();
    a.mov(ecx, times);
    a.label(top);
    body.run();
    a.sub(ecx, 1);
    a.jne(top);
  }

  /** Maps {@link Guest#DATA} at the start of each GiB from 512 GiB on. */
  private void mapDataEverywhere() {
    long root = guest.get(Reg.CR3);
    for (int i = 1; i < 512; i++) {
      guest.memory.putLong(root + (long) i * Long.BYTES, TABLES | OPEN);
    }
    for (int i = 0; i < 512; i++) {
      guest.memory.putLong(TABLES + i * Long.BYTES, TABLES + PAGE | OPEN);
    }
    guest.memory.putLong(TABLES + PAGE, TABLES + 2 * PAGE | OPEN);
    guest.memory.putLong(TABLES + 2 * PAGE, DATA | OPEN);
  }

  @Test
  void bothHalvesOfTheAddressesGetMappings() throws IOException {
    mapDataEverywhere();
    long before = mappingsOfRam();
    guest.set(Reg.RBX, 0x7f00_0000_0000L).set(Reg.RDX, 0xffff_8880_0000_0000L);
    guest.assemble(
        CODE,
        a ->
            repeat(
                a,
                1000,
                () -> {
                  a.inc(qword_ptr(rbx));
                  a.inc(qword_ptr(rdx));
                }));
    assertThat(guest.run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.memory.getLong(DATA)).isEqualTo(2000);
    assertThat(mappingsOfRam()).isGreaterThanOrEqualTo(before + 2);
  }

  @ParameterizedTest
  @ValueSource(longs = {1L << 47, 1L << 48, 1L << 56, 1L << 63, -1L << 48, -1L << 47 ^ 1L << 62})
  void addressThatDiffersOnlyInItsHighBitsFaults(long bits) {
    guest.set(Reg.RBX, DATA).assemble(CODE, a -> repeat(a, 100, () -> a.inc(qword_ptr(rbx))));
    assertThat(guest.run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.set(Reg.RIP, CODE).set(Reg.RBX, DATA | bits).run())
        .isEqualTo(Fault.PROTECTION);
    assertThat(guest.memory.getLong(DATA)).isEqualTo(100);
  }

  /** The slots of two regions lie 5 GiB apart. */
  @ParameterizedTest
  @ValueSource(ints = {4 << 18, 5 << 18, 10 << 18})
  void stackPointerThatCreepsAwayReachesOnlyWhatIsMappedThere(int pages) {
    mapDataEverywhere();
    guest.set(Reg.RBX, 1L << 39).set(Reg.RDX, (1L << 39) + (1L << 32));
    guest.assemble(
        CODE,
        a -> {
          a.mov(rbp, rsp);
          a.inc(qword_ptr(rbx));
          a.inc(qword_ptr(rdx));
          a.mov(esp, 0);
          repeat(a, pages, () -> a.add(rsp, PAGE));
          a.mov(rax, qword_ptr(rsp));
        });
    // No stack is left for the handler.
    assertThat(guest.engine.run(100_000_000)).isEqualTo(StopReason.DEAD);
    assertThat(guest.get(Reg.RSP)).isEqualTo((long) pages * PAGE);
  }

  @Test
  void guestInMoreRegionsThanAllWindowsHaveStillCountsRight() {
    mapDataEverywhere();
    guest.set(Reg.RDX, 1L << 32);
    guest.assemble(
        CODE,
        a -> {
          for (int round = 0; round < 2; round++) {
            a.mov(rbx, 1L << 39);
            repeat(
                a,
                5000,
                () -> {
                  a.inc(qword_ptr(rbx));
                  a.add(rbx, rdx);
                });
          }
        });
    assertThat(guest.run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.memory.getLong(DATA)).isEqualTo(10_000);
  }

  @Test
  void guestThatChangesItsPageTableAllTheTimeSeesEachChange() {
    guest.set(Reg.RBX, DATA + 2 * PAGE).set(Reg.RDX, DATA | OPEN);
    guest.assemble(
        CODE,
        a ->
            repeat(
                a,
                2000,
                () -> {
                  a.mov(qword_ptr(Guest.entryOf(DATA + 2 * PAGE)), rdx);
                  a.inc(qword_ptr(rbx));
                  a.inc(qword_ptr(rbx));
                  a.xor(edx, PAGE);
                }));
    assertThat(guest.run()).isEqualTo(NO_EXCEPTION);
    assertThat(List.of(guest.memory.getLong(DATA), guest.memory.getLong(DATA + PAGE)))
        .containsOnly(2000L);
  }

  @Test
  void neighbourOfAMappedPageGetsItsBitsOnlyWhenItIsUsed() {
    guest.set(Reg.RBX, DATA).assemble(CODE, a -> repeat(a, 100, () -> a.inc(qword_ptr(rbx))));
    guest.run();
    assertThat(guest.memory.getLong(Guest.entryOf(DATA + PAGE))).isEqualTo(DATA + PAGE | OPEN);
    guest.set(Reg.RIP, CODE).set(Reg.RBX, DATA + PAGE).run();
    assertThat(guest.memory.getLong(Guest.entryOf(DATA + PAGE)))
        .isEqualTo(DATA + PAGE | OPEN | PageEntry.ACCESSED | PageEntry.DIRTY);
  }

  @Test
  void storeThroughAWindowCountsAsAChangeEachTime() {
    guest.set(Reg.RBX, DATA).assemble(CODE, a -> repeat(a, 100, () -> a.inc(qword_ptr(rbx))));
    for (int round = 0; round < 3; round++) {
      guest.set(Reg.RIP, CODE).run();
      assertThat(guest.engine.takeChangedPages().get(DATA / PAGE)).isTrue();
    }
  }

  /** vmft relies on the host's processor for that. */
  @Test
  void storeThatFaultsInItsSecondPageLeavesTheFirstAlone() {
    guest.memory.putLong(Guest.entryOf(DATA + PAGE), 0);
    guest.set(Reg.RBX, DATA + PAGE - 4).set(Reg.RAX, -1);
    guest.assemble(
        CODE,
        a -> {
          repeat(a, 100, () -> a.inc(qword_ptr(DATA)));
          a.mov(qword_ptr(rbx), rax);
        });
    assertThat(guest.run()).isEqualTo(Fault.PAGE);
    assertThat(guest.memory.getLong(DATA + PAGE - 8)).isZero();
  }
}
