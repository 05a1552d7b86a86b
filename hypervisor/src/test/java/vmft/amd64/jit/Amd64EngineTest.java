package vmft.amd64.jit;

import static com.github.icedland.iced.x86.asm.AsmRegisters.*;
import static org.assertj.core.api.Assertions.assertThat;
import static vmft.amd64.jit.Guest.CODE;
import static vmft.amd64.jit.Guest.DATA;
import static vmft.amd64.jit.Guest.NO_EXCEPTION;
import static vmft.amd64.jit.Guest.PAGE;

import com.github.icedland.iced.x86.asm.CodeLabel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.codegen.HostModel;
import vmft.amd64.jit.memory.Fault;
import vmft.engine.StopReason;

/** What a guest sees, from generated code, from the interpreter and on the contrary host. */
@EnabledOnOs(architectures = "amd64")
@ParameterizedClass
@ValueSource(strings = {"generated", "interpreted", "contrary", "windows"})
class Amd64EngineTest {
  private final Guest guest;

  Amd64EngineTest(String way) {
    Amd64Engine.Tuning usual = Amd64Engine.Tuning.USUAL;
    guest =
        new Guest(
            switch (way) {
              case "generated" -> usual;
              case "interpreted" -> usual.interpreting();
              case "windows" -> usual.eager().on(HostModel.CONTRARY).withSlice(8);
              default -> usual.on(HostModel.CONTRARY).withSlice(8);
            });
  }

  @AfterEach
  void close() {
    guest.close();
  }

  // Counts and stops

  @Test
  void runStopsAtTheFirstBackwardJumpThatReachesItsLimit() {
    guest.assemble(
        CODE,
        a -> {
          CodeLabel top = a.createLabel();
          CodeLabel skip = a.createLabel();
          a.label(top);
          a.inc(rax);
          a.jne(skip); // no place to stop
          a.ud2();
          a.label(skip);
          a.mov(qword_ptr(DATA), rax);
          a.nop();
          a.jmp(top);
        });
    for (long limit : new long[] {1, 6, 10_002, 200_000}) {
      assertThat(guest.engine.run(limit)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.engine.count()).isEqualTo((limit + 4) / 5 * 5);
      assertThat(guest.memory.getLong(DATA)).isEqualTo(guest.engine.count() / 5);
    }
    guest.engine.runExactly(200_002, 200_002);
    assertThat(guest.engine.count()).isEqualTo(200_002);
  }

  @Test
  void callsAndReturnsArePlacesToStop() {
    guest.write(CODE, "90 e8 02000000 eb f8 90 90 c3"); // nop; call f; jmp back; f: nop; nop; ret
    List<Long> stops = new ArrayList<>();
    while (stops.size() < 6) {
      guest.engine.run(guest.engine.count() + 1);
      stops.add(guest.engine.count());
    }
    assertThat(stops).containsExactly(2L, 5L, 6L, 8L, 11L, 12L);
  }

  @Test
  void returnToAnotherAddressThanTheCallsGoesThere() {
    guest.write(CODE, "e8 03000000 0f0b f4 4883042402 c3"); // the callee skips the ud2
    assertThat(guest.run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.get(Reg.RIP)).isEqualTo(CODE + 8);
  }

  @Test
  void endlessCallsAndEndlessReturnsOnlyUseUpTheirLimit() {
    guest.write(CODE, "58 e8 faffffff"); // pop; call back
    assertThat(guest.engine.run(1_000_000)).isEqualTo(StopReason.LIMIT);
    guest.write(CODE, "68 00000100 c3"); // push this address; ret
    assertThat(guest.engine.run(2_000_000)).isEqualTo(StopReason.LIMIT);
  }

  @Test
  void systemCallsChangeRingFlagsAndSelectorsAndArePlacesToStop() {
    int program = CODE + PAGE;
    guest.openToPrograms();
    guest.assemble(
        CODE,
        a -> {
          a.pushfq();
          a.pop(r8);
          a.mov(r9d, cs);
          a.add(r10, r11);
          a.sysretq();
        });
    guest.write(
        program, "f9 0f05 4883d300 8cd2 ebf5"); // stc; syscall; adc rbx,0; mov edx,ss; jmp back
    guest.set(Reg.EFER, guest.get(Reg.EFER) | Bits.EFER_SCE).set(Reg.STAR, 0x0020_0008L << 32);
    guest.set(Reg.LSTAR, CODE).set(Reg.FMASK, Bits.CF | Bits.IF);
    guest.set(Reg.CS, 0x33).set(Reg.RIP, program).set(Reg.RFLAGS, Bits.ALWAYS_SET | Bits.IF);
    guest.engine.run(1000);
    assertThat(List.of(guest.get(Reg.RBX), guest.get(Reg.RDX), guest.get(Reg.CS)))
        .containsExactly(100L, 0x2bL, 0x33L);
    guest.engine.run(1001);
    assertThat(
            List.of(
                guest.engine.count(), guest.get(Reg.RIP), guest.get(Reg.RCX), guest.get(Reg.SS)))
        .containsExactly(1002L, (long) CODE, program + 3L, 0x10L);
    assertThat(guest.get(Reg.R11) & (Bits.CF | Bits.IF)).isEqualTo(Bits.CF | Bits.IF);
    guest.engine.run(1003);
    assertThat(guest.engine.count()).isEqualTo(1007);
    assertThat(List.of(guest.get(Reg.R8) & (Bits.CF | Bits.IF), guest.get(Reg.R9)))
        .containsExactly(0L, 8L);
  }

  @Test
  void newBaseOfASegmentTakesEffectAtOnceUnlessItIsNotCanonical() {
    guest.set(Reg.CR4, guest.get(Reg.CR4) | Bits.CR4_FSGSBASE).set(Reg.RBX, DATA);
    // wrfsbase rbx; inc qword fs:[8]; rdfsbase rdx; add rbx,16; loop back; hlt
    guest.write(CODE, "f3480faed3 6448ff042508000000 f3480faec2 4883c310 e2e7 f4");
    assertThat(guest.set(Reg.RCX, 20).run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.memory.getLong(DATA + 19 * 16 + 8)).isEqualTo(1);
    assertThat(List.of(guest.get(Reg.RDX), guest.get(Reg.FS_BASE))).containsOnly(DATA + 19L * 16);
    assertThat(guest.set(Reg.RIP, CODE).set(Reg.RBX, 1L << 47).run()).isEqualTo(Fault.PROTECTION);
  }

  @Test
  void entryOfAPageTableTakesEffectWhetherOrNotItHasBeenUsed() {
    int page = DATA + 2 * PAGE;
    guest.set(Reg.RDX, DATA | Guest.OPEN);
    guest.assemble(
        CODE,
        a -> {
          CodeLabel top = a.createLabel();
          a.mov(ecx, 100);
          a.label(top);
          a.mov(qword_ptr(Guest.entryOf(page)), 0);
          a.mov(qword_ptr(Guest.entryOf(page)), rdx);
          a.inc(qword_ptr(page));
          a.mov(qword_ptr(Guest.entryOf(page + PAGE)), rcx);
          a.xor(edx, PAGE);
          a.loop(top);
        });
    for (long round = 1; round <= 2; round++) {
      assertThat(guest.set(Reg.RIP, CODE).run()).isEqualTo(NO_EXCEPTION);
      assertThat(List.of(guest.memory.getLong(DATA), guest.memory.getLong(DATA + PAGE)))
          .containsOnly(50 * round);
      assertThat(guest.memory.getLong(Guest.entryOf(page + PAGE))).isEqualTo(1);
      assertThat(guest.engine.takeChangedPages().get(Guest.entryOf(page) / PAGE)).isTrue();
    }
  }

  @Test
  void faultOfAShiftShowsTheFlagsOfTheShiftBefore() {
    guest.memory.putLong(Guest.entryOf(DATA), 0);
    guest.set(Reg.RBX, DATA).set(Reg.RAX, 0x4000_0000).set(Reg.RCX, 100);
    // loop to itself; mov cl,2; shl eax,cl; mov cl,0; sar dword [rbx],cl; xor eax,eax
    guest.write(CODE, "e2fe b102 d3e0 b100 d33b 31c0 f4");
    assertThat(guest.run()).isEqualTo(Fault.PAGE);
    assertThat(guest.interruptedFlags() & Bits.STATUS).isEqualTo(Bits.CF | Bits.PF | Bits.ZF);
  }

  /** {@code fxsave} and {@code movaps} at rbp, as Skylake answers them. */
  @ParameterizedTest
  @CsvSource({"0fae4500, 12", "0f284500, 13"})
  void addressOnTheStackThatIsNeitherCanonicalNorAlignedFaults(String code, int vector) {
    assertThat(guest.write(CODE, code).set(Reg.RBP, 0x3f00_0000_0000_0001L).run())
        .isEqualTo(vector);
  }

  @Test
  void selectorOfADamagedStateHasOnlyItsSixteenBits() {
    guest.write(CODE, "488cd8 f4").set(Reg.DS, 0x1234_0000_002bL).run(); // mov rax,ds
    assertThat(guest.get(Reg.RAX)).isEqualTo(0x2b);
  }

  // Code that changes

  @Test
  void storeChangesTheNextInstruction() {
    guest.write(CODE, "c605 01000000 07  b8 01000000 f4"); // mov byte [rip+1],7; mov eax,1
    guest.run();
    assertThat(guest.get(Reg.RAX)).isEqualTo(7);
  }

  @Test
  void instructionThatIsTheEntryOfItsOwnOperandRunsAsItWas() {
    int entry = Guest.entryOf(DATA);
    guest.memory.putLong(entry, 0x1003); // add edx,[rax]; with its accessed bit, it would be an and
    guest.set(Reg.RIP, entry).set(Reg.RAX, DATA + 8).set(Reg.RDX, 7);
    guest.write(entry + 8, "ebfe").engine.run(5);
    assertThat(guest.get(Reg.RDX)).isEqualTo(7);
  }

  @Test
  void returnFindsCodeThatTheCalleeHasChanged() {
    // call f; add rbx,0; loop back; hlt. f: mov [the constant],cl; ret
    guest.write(CODE, "e8 07000000 4883c300 e2f5 f4  880d f6ffffff c3").set(Reg.RCX, 10).run();
    assertThat(guest.get(Reg.RBX)).isEqualTo(55);
  }

  @Test
  void linkedCallFindsChangedCode() {
    int function = CODE + 2 * PAGE;
    guest.write(function, "4883c3 00 c3"); // add rbx,0; ret
    guest.assemble(
        CODE,
        a -> {
          CodeLabel top = a.createLabel();
          a.mov(ecx, 10);
          a.label(top);
          a.mov(byte_ptr(function + 3), cl);
          a.call(function);
          a.call(function);
          a.loop(top);
        });
    guest.run();
    assertThat(guest.get(Reg.RBX)).isEqualTo(2 * 55);
  }

  @Test
  void codeRunsAtEachAddressOfItsPage() {
    int alias = CODE + 8 * PAGE;
    guest.memory.putLong(Guest.entryOf(alias), CODE | Guest.OPEN);
    guest.write(CODE, "488d05 f9ffffff f4"); // lea rax,[this instruction]
    for (int address : new int[] {CODE, alias, CODE}) {
      guest.set(Reg.RIP, address).run();
      assertThat(guest.get(Reg.RAX)).isEqualTo(address);
    }
  }

  @Test
  void instructionInTwoPagesFollowsBoth() {
    int start = CODE + PAGE - 2;
    guest.write(start, "b8 11 223344 f4").write(DATA, "556677 f4");
    guest.set(Reg.RIP, start).run();
    assertThat(guest.get(Reg.RAX)).isEqualTo(0x4433_2211);

    guest.memory.putLong(Guest.entryOf(CODE + PAGE), DATA | Guest.OPEN);
    guest.set(Reg.RIP, start).run();
    assertThat(guest.get(Reg.RAX)).isEqualTo(0x7766_5511);

    guest.write(CODE, "010203 f4").memory.putLong(Guest.entryOf(CODE + PAGE), CODE | Guest.OPEN);
    guest.set(Reg.RIP, start).run();
    assertThat(guest.get(Reg.RAX)).as("both pages are one").isEqualTo(0x0302_0111);

    guest.memory.putLong(Guest.entryOf(CODE + PAGE), 0);
    assertThat(guest.set(Reg.RIP, start).run()).isEqualTo(Fault.PAGE);
    assertThat(guest.get(Reg.CR2)).isEqualTo(CODE + PAGE);
    assertThat(guest.interruptedAt()).isEqualTo(start);
  }

  // Page tables

  @Test
  void changedEntryAppliesWithoutAFlush() {
    guest.memory.putLong(DATA + PAGE, 2);
    guest.assemble(
        CODE,
        a -> {
          a.mov(qword_ptr(DATA), 1);
          a.mov(rbx, qword_ptr(DATA));
          a.mov(qword_ptr(Guest.entryOf(DATA)), DATA + PAGE | PageEntry.PRESENT);
          a.mov(rcx, qword_ptr(DATA));
          a.mov(qword_ptr(DATA), 3);
        });
    assertThat(guest.run()).isEqualTo(Fault.PAGE);
    assertThat(List.of(guest.get(Reg.RBX), guest.get(Reg.RCX), guest.errorCode()))
        .containsExactly(1L, 2L, 3L);
  }

  @Test
  void accessSetsBitsAgainThatTheGuestHasCleared() {
    int both = PageEntry.ACCESSED | PageEntry.DIRTY;
    guest.assemble(
        CODE,
        a -> {
          a.mov(qword_ptr(DATA), 1);
          a.and(qword_ptr(Guest.entryOf(DATA)), ~both);
          a.mov(rax, qword_ptr(DATA));
          a.mov(rbx, qword_ptr(Guest.entryOf(DATA)));
          a.mov(qword_ptr(DATA), 1);
          a.mov(rcx, qword_ptr(Guest.entryOf(DATA)));
        });
    guest.run();
    assertThat(guest.get(Reg.RBX) & both).isEqualTo(PageEntry.ACCESSED);
    assertThat(guest.get(Reg.RCX) & both).isEqualTo(both);
  }

  @Test
  void pushOfTheStacksOwnEntryReadsItBeforeItsBitsAreSet() {
    guest.write(CODE, "ff37 f4").set(Reg.RDI, Guest.entryOf(DATA)).set(Reg.RSP, DATA + 8).run();
    assertThat(guest.memory.getLong(DATA)).isEqualTo(DATA | Guest.OPEN);
  }

  @Test
  void storeIntoAMissingSecondPageWritesNothing() {
    guest.memory.putLong(Guest.entryOf(DATA + PAGE), 0);
    guest.assemble(CODE, a -> a.mov(qword_ptr(DATA + PAGE - 4), -1));
    assertThat(guest.run()).isEqualTo(Fault.PAGE);
    assertThat(guest.get(Reg.CR2)).isEqualTo(DATA + PAGE);
    assertThat(guest.memory.getInt(DATA + PAGE - 4)).isZero();
  }

  @Test
  void repeatedStoreCountsEachPageAndKeepsItsProgressAtAFault() {
    guest.memory.putLong(Guest.entryOf(DATA + 2 * PAGE), 0);
    guest.write(CODE, "f3 aa f4").set(Reg.RDI, DATA + 96).set(Reg.RCX, 10_000).set(Reg.RAX, 7);
    assertThat(guest.run()).isEqualTo(Fault.PAGE);
    assertThat(guest.get(Reg.RCX)).isEqualTo(10_000 - 4000 - PAGE);
    assertThat(guest.get(Reg.RDI)).isEqualTo(DATA + 2 * PAGE);
    assertThat(guest.memory.getByte(DATA + 2 * PAGE - 1)).isEqualTo(7);
    assertThat(guest.engine.count()).as("two parts, the exception, and hlt").isEqualTo(4);
  }

  @Test
  void overlappingMoveRepeatsItsFirstElements() {
    guest.write(CODE, "f3 a4 f4").write(DATA, "0102");
    for (int round = 0; round < 2; round++) { // the second finds its pages in the TLB
      guest.set(Reg.RIP, CODE).set(Reg.RSI, DATA).set(Reg.RDI, DATA + 2).set(Reg.RCX, 6).run();
      assertThat(guest.memory.getLong(DATA)).isEqualTo(0x0201_0201_0201_0201L);
      assertThat(guest.get(Reg.RSI)).isEqualTo(DATA + 6);
    }
  }

  @Test
  void hostLearnsOfEachChangedPage() {
    guest.assemble(CODE, a -> a.inc(qword_ptr(DATA)));
    for (int round = 0; round < 2; round++) {
      guest.engine.takeChangedPages();
      guest.set(Reg.RIP, CODE).run();
      assertThat(guest.engine.takeChangedPages().get(DATA / PAGE)).isTrue();
    }
  }

  // Exceptions

  /** rbx is 0, and rdi is not aligned. */
  @ParameterizedTest
  @CsvSource({
    "62f1fd48efc0, 6, AVX-512",
    "c5fc47c0, 6, a mask register",
    "0fc7f0, 6, rdrand",
    "0f38c8c1, 6, sha1nexte",
    "c4e27ddcc1, 6, vaesenc on ymm",
    "0fae37, 6, xsaveopt",
    "0f01ef, 6, wrpkru",
    "c7f800000000, 6, xbegin",
    "0f34, 6, sysenter",
    "0f01c1, 6, vmcall",
    "f090, 6, lock nop",
    "f7f3, 0, div by 0",
    "b80000008099bbfffffffff7fb, 0, idiv of the least number by -1",
    "0f2807, 13, movaps",
    "c5fd7f07, 13, vmovdqa",
    "480fc70f, 13, cmpxchg16b",
    "c707ffffffff0fae17, 13, ldmxcsr with reserved bits",
    "48a10000000000000080, 13, an address that is not canonical",
    "0f20c00fbaf01f0f22c0, 13, paging off",
    "66c7077e03d92fd9e4d9c0, 16, x87 after an unmasked exception",
    "c707801d00000fae17b801000000f30f2ac00f57c9f30f5ec1, 19, an unmasked division by 0.0"
  })
  void raisesWhatWouldHarmTheHost(String code, int vector, String what) {
    guest.write(CODE, code + "f4").set(Reg.RDI, DATA + 4);
    assertThat(guest.run()).as(what).isEqualTo(vector);
  }

  @Test
  void transferTo32BitCodeFaults() {
    guest.write(CODE, "6a10 6800000100 48cb"); // push the selector and an address; retfq
    assertThat(guest.run()).isEqualTo(Fault.PROTECTION);
    assertThat(guest.get(Reg.RIP)).isNotEqualTo(CODE);
    assertThat(guest.memory.getLong(guest.get(Reg.RSP))).isEqualTo(Guest.OLD_CODE);
  }

  @ParameterizedTest
  @CsvSource({"83c005, -1, 12", "ffc0, 13, 7", "83c005ebfb, 13, 7"}) // add; inc; an endless loop
  void visitTo32BitCodeHappensWholeOrNotAtAll(String code, int vector, long result) {
    guest.write(CODE, "6a10 6800010100 48cb f4").set(Reg.RAX, 7);
    guest.write(CODE + 0x100, code + "ea 09000100 0800"); // a far jump back

    assertThat(guest.run()).isEqualTo(vector);
    assertThat(guest.get(Reg.RAX)).isEqualTo(result);
  }

  @Test
  void exceptionWithoutAHandlerEndsTheGuest() {
    guest.write(CODE, "0f0b").set(Reg.IDT_LIMIT, 0);
    assertThat(guest.engine.run(10)).isEqualTo(StopReason.DEAD);
    assertThat(guest.engine.stopDetail()).contains("triple fault", "0x10000");
  }

  @Test
  void trapFlagStopsAfterOneInstruction() {
    guest.write(CODE, "6802010000 9d ffc0 ffc0 f4"); // popf sets it; inc; inc
    assertThat(guest.run()).isEqualTo(Fault.DEBUG);
    assertThat(guest.get(Reg.RAX)).isEqualTo(1);
    assertThat(guest.get(Reg.DR6)).isEqualTo(Bits.DR6_DEFAULT | 1 << 14);
  }

  @Test
  void debugRegistersBreakBeforeCodeAndAfterAStore() {
    guest.write(CODE, "90 8807 90 f4").set(Reg.RDI, DATA + 2); // nop; mov [rdi],al; nop
    guest.set(Reg.DR0, CODE + 1).set(Reg.DR1, DATA).set(Reg.DR7, 1);
    long stack = guest.get(Reg.RSP);
    assertThat(guest.run()).isEqualTo(Fault.DEBUG);
    assertThat(guest.interruptedAt()).isEqualTo(CODE + 1);

    guest.set(Reg.RIP, CODE).set(Reg.RSP, stack).set(Reg.DR7, 0xd0_0004);
    assertThat(guest.run()).isEqualTo(Fault.DEBUG);
    assertThat(guest.interruptedAt()).isEqualTo(CODE + 3);
    assertThat(guest.get(Reg.DR6) & 15).isEqualTo(2);
  }

  /** A second exception would overwrite the first one's frame on Linux's stack for them. */
  @Test
  void trapThatMovSsDelaysJoinsTheExceptionOfInt1() {
    guest.write(CODE, "8e17 f1 f4").set(Reg.RDI, DATA).set(Reg.DR0, DATA).set(Reg.DR7, 0x7_0001);
    long stack = guest.get(Reg.RSP);
    assertThat(guest.run()).isEqualTo(Fault.DEBUG);
    assertThat(guest.get(Reg.RSP)).isEqualTo(stack - 5 * Long.BYTES);
    assertThat(guest.get(Reg.DR6) & 15).isEqualTo(1);
  }

  @Test
  void watchpointHitsAPageThatHasBeenInUseBefore() {
    // mov [rdi+8],al; loop back; mov dr7,rbx; mov [rdi+8],al; mov al,[rdi]; mov [rdi],al
    guest.write(CODE, "884708 e2fb 0f23fb 884708 8a07 8807 90 f4").set(Reg.RCX, 100);
    guest.set(Reg.RDI, DATA).set(Reg.DR0, DATA).set(Reg.RBX, 0x1_0001);
    assertThat(guest.run()).isEqualTo(Fault.DEBUG);
    assertThat(guest.interruptedAt()).isEqualTo(CODE + 15);
  }

  @Test
  void movSsSuppressesTheBreakpointAfterIt() {
    guest.write(CODE, "8e17 90 90 f4").set(Reg.RDI, DATA).set(Reg.DR7, 5);
    assertThat(guest.set(Reg.DR0, CODE + 2).set(Reg.DR1, CODE + 3).run()).isEqualTo(Fault.DEBUG);
    assertThat(guest.interruptedAt()).isEqualTo(CODE + 3);
  }

  @Test
  void dr4IsDr6OnlyWithoutDebugExtensions() {
    assertThat(guest.write(CODE, "0f21e0 f4").run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.get(Reg.RAX)).isEqualTo(Bits.DR6_DEFAULT);
    guest.set(Reg.RIP, CODE).set(Reg.CR4, guest.get(Reg.CR4) | 8);
    assertThat(guest.run()).isEqualTo(Fault.INVALID_OPCODE);
  }

  @Test
  void generalDetectFaultsAtTheNextAccessToADebugRegister() {
    guest.write(CODE, "0f23fb 0f21c0 f4").set(Reg.RBX, 0x2400); // mov dr7,rbx; mov rax,dr0
    assertThat(guest.run()).isEqualTo(Fault.DEBUG);
    assertThat(List.of(guest.interruptedAt(), guest.get(Reg.DR6), guest.get(Reg.DR7)))
        .containsExactly(CODE + 3L, Bits.DR6_DEFAULT | 0x2000, Bits.DR7_DEFAULT);
  }

  @ParameterizedTest
  @CsvSource({"0f00db, 89", "0f00d3, 82"}) // ltr and lldt, with the types of their descriptors
  void systemSegmentNeedsACanonicalBase(String code, String type) {
    guest.write(Guest.GDT + 24, "6700 000000" + type + "0000 00800000 00000000");
    guest.write(CODE, code + "f4").set(Reg.GDT_LIMIT, 39).set(Reg.RBX, 24);
    assertThat(guest.run()).isEqualTo(Fault.PROTECTION);
    assertThat(guest.errorCode()).isEqualTo(24);
  }

  @Test
  void unmaskedExceptionLeavesItsTargetAndOtherFlagsAlone() {
    guest.write(DATA, "0000803f 0000803f 0000803f 0000803f 00004040 00000000 00004040 00004040");
    guest.write(CODE, "0f1007 0f5e4710 f4").set(Reg.RDI, DATA); // divps of ones by 3, 0, 3 and 3
    for (int round = 0; round < 2; round++) { // the second finds its page in the TLB
      assertThat(guest.set(Reg.RIP, CODE).set(Reg.MXCSR, 0x1d80).run()).isEqualTo(Fault.SIMD);
      assertThat(guest.get(Reg.MXCSR)).isEqualTo(0x1d84);
      assertThat(guest.engine.exportState().listing().get("ymm0")).endsWith("3f800000".repeat(4));
    }
  }

  // Results that the manuals leave undefined

  /** AMD's processors would raise the unmasked underflow, and scale the number. */
  @ParameterizedTest
  @CsvSource({
    "d9fd, 00000000000000000000",
    "d9f8, 0000000000000080ff7f",
    "d9f5, 0000000000000080ff7f"
  })
  void denormalPassesAScaleByZeroAndARemainderByInfinity(String code, String second) {
    guest.write(DATA, second + "34120000000000000000").set(Reg.RDI, DATA).set(Reg.FCW, 0x36f);
    assertThat(guest.write(CODE, "db2f db6f0a" + code + "f4").run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.get(Reg.FSW) & 0xff).isEqualTo(2);
    assertThat(guest.engine.exportState().listing()).containsEntry("st0", "00000000000000001234");
  }

  /** All flags are set before, rax is -1, rbx is 3, and cl is as given. */
  @ParameterizedTest
  @CsvSource({
    "480fafc3, 0, 0x000, imul",
    "480fbae000, 0, 0x041, bt",
    "480fbcc3, 0, 0x000, bsf",
    "48d3e0, 0, 0x8d5, shl by 0",
    "48d3e0, 1, 0x081, shl by 1",
    "48d3e8, 2, 0x005, shr by 2",
    "d2e0, 8, 0x044, shl of a byte by 8",
    "48d3c0, 2, 0x0d5, rol by 2",
    "480fafc3 48ffc3, 0, 0x000, inc after imul"
  })
  void undefinedFlagsAreZeroInTheFrameOfAnException(
      String code, int cl, String flags, String what) {
    guest.write(CODE, code + "0f0b").set(Reg.RAX, -1).set(Reg.RBX, 3).set(Reg.RCX, cl);
    guest.set(Reg.RFLAGS, Bits.ALWAYS_SET | Bits.STATUS).run();
    assertThat(guest.interruptedFlags() & Bits.STATUS).as(what).isEqualTo(Long.decode(flags));
  }

  @ParameterizedTest
  @CsvSource({
    "368b03, 13", // ss:[rbx]
    "3e8b4500, 12", // ds:[rbp]
    "648b4500, 13", // fs:[rbp]
    "0f284501, 13", // movaps, whose alignment comes first
    "660f76c0 c4e2798e4500, 12" // vpmaskmovd
  })
  void baseRegisterDecidesWhichFaultANonCanonicalAddressRaises(String code, int vector) {
    guest.write(CODE, code).set(Reg.RBX, Long.MIN_VALUE).set(Reg.RBP, Long.MIN_VALUE);
    assertThat(guest.run()).isEqualTo(vector);
  }

  @Test
  void emptyRepeatWithShortAddressesClearsTheUpperHalves() {
    guest.write(CODE, "67f3aa f4"); // rep stosb [edi]
    guest.set(Reg.RCX, 1L << 32).set(Reg.RDI, -1).run();
    assertThat(guest.get(Reg.RCX)).isZero();
    assertThat(guest.get(Reg.RDI)).isEqualTo(0xffff_ffffL);
  }

  @Test
  void exactDenormalResultRaisesAnUnmaskedUnderflow() {
    guest.memory.putInt(DATA, Float.floatToIntBits(Float.MIN_NORMAL));
    guest.memory.putInt(DATA + 4, Float.floatToIntBits(0.5f));
    guest.write(CODE, "f30f1007 f30f594704 f4").set(Reg.RDI, DATA); // movss; mulss
    assertThat(guest.set(Reg.MXCSR, Bits.MXCSR_MASKS & ~0x800).run()).isEqualTo(19);
  }

  @Test
  void conversionFromMemoryIgnoresAPendingExceptionOfX87() {
    guest.write(CODE, "0f2a07 f4").set(Reg.RDI, DATA); // cvtpi2ps
    assertThat(guest.set(Reg.FCW, 0x37e).set(Reg.FSW, 0x8881).run()).isEqualTo(NO_EXCEPTION);
    assertThat(guest.get(Reg.FSW)).isEqualTo(0x8881);
  }

  @Test
  void estimatesAreExact() {
    guest.memory.putInt(DATA, Float.floatToIntBits(3));
    guest.assemble(
        CODE,
        a -> {
          a.rcpss(xmm0, dword_ptr(DATA));
          a.movd(eax, xmm0);
          a.vrsqrtss(xmm0, xmm0, dword_ptr(DATA));
          a.movd(ebx, xmm0);
        });
    guest.run();
    assertThat(Float.intBitsToFloat((int) guest.get(Reg.RAX))).isEqualTo(1 / 3f);
    assertThat(Float.intBitsToFloat((int) guest.get(Reg.RBX)))
        .isEqualTo((float) (1 / Math.sqrt(3)));
  }

  /** The expected values are rounded from 400 bits. */
  @ParameterizedTest
  @CsvSource({
    "d9fe, 1, 0, 3ffed76aa47848677021",
    "d9fe, 3.141592653589793, 0, 3fca8d313198a2e03707",
    "d9ff, 1e+18, 0, 3ffbf26d039603acd38c",
    "d9fb, -0.3, 0, 3ffef490eea1784dd306",
    "d9f2ddd8, 1.5, 0, 4002e19f6a85c43bbad3",
    "d9f0, -0.75, 0, bffdcf901f5ce48ead21",
    "d9f0, 1, 0, 3fff8000000000000000",
    "d9f1, 10, 3, 40029f73da38d9d4a83f",
    "d9f1, 8, 1, 4000c000000000000000",
    "d9f9, 1e-30, 1, 3f9bea17351a1203f48f",
    "d9f3, -2, -1.5, c0009fe0bb5bd42affec",
    "d9f3, 1, 1, 3ffec90fdaa22168c235",
    "d9f8, 1e+300, 7, 3fff8000000000000000"
  })
  void functionsOfX87AreRoundedCorrectly(String code, double x, double y, String expected) {
    guest.memory.putLong(DATA, Double.doubleToLongBits(y));
    guest.memory.putLong(DATA + 8, Double.doubleToLongBits(x));
    guest.write(CODE, "dd07 dd4708" + code + "f4").set(Reg.RDI, DATA).run();
    assertThat(guest.engine.exportState().listing()).containsEntry("st0", expected);
  }
}
