package vmft.engine.jit.platform;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PerfMapTest {
  @Test
  void namesPresentCodeByFunctionOrElseByAddress() {
    PerfMap map =
        new PerfMap(
            """
            vmft: init
            0000000000010000 T main
            ffffffff80001000 t schedule\t[module]
            ffffffff80001008 D variable
            """);
    map.name(0x100, 0x500, 0x10000);
    map.clear(0x100, 0x800, 0x1000);
    map.name(0x100, 0x120, 0xffffffff80001010L);
    map.name(0x120, 0x150, 0x10004);
    map.name(0x150, 0x160, 0xffffffff00000000L);

    assertThat(map.lines(0x7000))
        .containsExactly(
            "7000 100 engine:stubs",
            "7800 800 engine:exits",
            "7100 20 guest:schedule",
            "7120 30 guest:main",
            "7150 10 guest:0xffffffff00000000");
  }
}
