package vmft.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import vmft.cli.Main;
import vmft.json.Json;
import vmft.setup.Guests;

/** Covers every possible result of a test program. */
@Tag("slow")
class ConformanceCommandTest {
  private static final Path PROGRAMS = Guests.resolve("hello").resolveSibling("conformance");
  private static final String LIMIT = "--limit=200000";

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ask    | FAILED | expected a report in tohost, found 0x80002000, a request to a host",
        "die    | DIED   | the guest cannot enter its trap handler",
        "fail   | FAILED | test 7 failed; it said: no",
        "hang   | HUNG   | no report within 200000 instructions",
        "off    | FAILED | switched the machine off without a report, exit code 3",
        "wait   | HUNG   | waits for an interrupt, and no timer is set"
      })
  void explainsWhyProgramDidNotPass(String name, String verdict, String why) {
    assertThat(conformance(program(name), LIMIT, "--record")).isEqualTo(1);
    assertThat(out.toString().lines().toList().get(1))
        .startsWith(name + ".elf")
        .contains(verdict, why);
    assertThat(out.toString()).contains("each recorded and replayed to the same digest");
    assertThat(err.toString()).isEmpty();
  }

  @Test
  void recordsAndReplaysPassingPrograms() {
    String[] programs = {program("pass"), program("unnamed"), program("sleep")};
    assertThat(conformance(with(programs, "--record", "--count-check"))).isZero();
    assertThat(out.toString())
        .contains("3 programs: 3 passed", "each recorded and replayed to the same digest");
  }

  @Test
  void runsProgramsOnJitEngine() {
    assertThat(conformance(program("pass"), program("sleep"), "--record", "--engine=jit")).isZero();
    assertThat(out.toString()).contains("each recorded and replayed to the same digest");
  }

  @Test
  void runsProgramsOnSeveralHarts() {
    assertThat(conformance(program("pass"), "--record", "--smp=4")).isZero();
    assertThat(conformance(program("pass"), "--smp=9")).isEqualTo(2);
    assertThat(err.toString()).hasLineCount(1);
  }

  @Test
  void searchesFolderForMatchingNames() {
    assertThat(conformance(PROGRAMS.toString(), "--filter", "{pass,unnamed}.*")).isZero();
    assertThat(out.toString().lines().skip(1).limit(2))
        .allMatch(line -> line.matches("(pass|unnamed).elf +passed +[0-9,]+ +[0-9.]+ s"));
  }

  @Test
  void printsResultsAsJson() {
    assertThat(conformance(program("pass"), program("fail"), "--json")).isEqualTo(1);
    JsonNode all = Json.read(out.toString(), JsonNode.class).orElseThrow();
    assertThat(all.get("programs").asInt()).isEqualTo(2);
    assertThat(all.get("passed").asInt()).isEqualTo(1);
    JsonNode second = all.get("results").get(1);
    assertThat(second.get("verdict").asString()).isEqualTo("FAILED");
    assertThat(second.get("why").asString()).startsWith("test 7 failed");
  }

  @Test
  void keptTracesCanBeReplayed() throws IOException {
    Path traces = folder.resolve("traces");
    conformance(program("sleep"), "--record", "--traces", traces.toString());
    assertThat(traces.resolve("sleep.elf.trace")).exists();
    assertThat(vmft("replay", traces.resolve("sleep.elf.trace").toString()))
        .as(err.toString())
        .isZero();
    assertThat(out.toString()).contains("ends with power-off");
  }

  @Test
  void rejectsFolderWithoutPrograms() {
    assertThat(conformance(folder.toString())).isEqualTo(2);
    assertOneLine("expected test programs", "found none");
  }

  @Test
  void explainsWhyFolderHasNoTests() throws IOException {
    Files.copy(Guests.resolve("hello"), folder.resolve("hello.elf"));
    assertThat(conformance(folder.toString())).isEqualTo(2);
    assertOneLine("hello.elf", "expected a symbol or section 'tohost'");
  }

  @Test
  void rejectsProgramThatIsNoTest() throws IOException {
    assertThat(conformance(Guests.resolve("hello").toString())).isEqualTo(2);
    assertOneLine("expected a symbol or section 'tohost'", "found none");
  }

  @Test
  void rejectsFileThatIsNotElf() throws IOException {
    Path flat = Files.write(folder.resolve("flat"), new byte[] {0x13, 0, 0, 0});
    assertThat(conformance(flat.toString())).isEqualTo(2);
    assertOneLine("flat", "expected an ELF file");
  }

  @Test
  void rejectsMissingFile() {
    assertThat(conformance(folder.resolve("nowhere").toString())).isEqualTo(2);
    assertOneLine("nowhere", "expected a file");
  }

  @Test
  void rejectsDamagedSectionHeaders() throws IOException {
    byte[] elf = Files.readAllBytes(PROGRAMS.resolve("pass.elf"));
    Arrays.fill(elf, 40, 46, (byte) 0x7f);
    Path damaged = Files.write(folder.resolve("damaged"), elf);
    assertThat(conformance(damaged.toString())).isEqualTo(2);
    assertOneLine("damaged", "expected section headers and symbols within the file");
  }

  @ParameterizedTest
  @CsvSource({"--limit=0", "--timeout=0", "--memory=1", "--filter={"})
  void rejectsOptionsOutOfRange(String option) {
    assertThat(conformance(program("pass"), option)).isEqualTo(2);
    assertOneLine("vmft: ");
  }

  private void assertOneLine(String... parts) {
    assertThat(err.toString().lines()).hasSize(1);
    assertThat(err.toString()).contains(parts);
  }

  private static String program(String name) {
    return PROGRAMS.resolve(name + ".elf").toString();
  }

  private static String[] with(String[] programs, String... options) {
    List<String> all = new ArrayList<>(List.of(programs));
    all.addAll(List.of(options));
    return all.toArray(String[]::new);
  }

  private int conformance(String... arguments) {
    return vmft(with(new String[] {"conformance"}, arguments));
  }

  private int vmft(String... arguments) {
    return Main.commandLine()
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(arguments);
  }
}
