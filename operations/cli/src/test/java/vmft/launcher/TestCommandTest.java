package vmft.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.launcher.FakeMachine.Result;

/** {@code vmft test} with a fake Maven. */
@Tag("slow")
class TestCommandTest {
  private static final String SKIPPED = "<skipped message=\"no lab\"/>";

  @TempDir private Path folder;
  private FakeMachine machine;

  @BeforeEach
  void createMachine() throws IOException {
    machine = new FakeMachine(folder).withAllTools("25.0.1").copyIntoClone(".ci");
  }

  @Test
  void quickTestsInstallNothingAndEndWithASummary() throws Exception {
    machine.tool("apt-get", "").withTestReport("PairTest", SKIPPED);

    Result result = machine.vmft("test", "-Dvmft.seed=2");

    assertThat(result.exit()).isZero();
    assertThat(result.out()).containsPattern("demo +1 +0 +1\n").contains("PASSED");
    assertThat(result.out() + result.err()).doesNotContain("noise");
    assertThat(machine.clone.resolve("target/test-quick.log"))
        .content()
        .contains("noise", "skipped: PairTest#boots no lab");
    assertThat(machine.callsOf("mvn")).last().asString().endsWith("verify -Dvmft.seed=2");
    assertThat(machine.callsOf("apt-get")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"failure", "error"})
  void failedTestFailsTheRunAlthoughMavenContinues(String kind) throws Exception {
    machine.withTestReport("PairTest", "<" + kind + " message=\"&#10;expected: &lt;1&gt;\"/>");

    Result result = machine.vmft("test");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.out())
        .contains("failed: PairTest#boots expected: <1>\n", "./vmft test PairTest#boots\n")
        .doesNotContain("PASSED");
  }

  @Test
  void failureOfMavenIsShownAndItsExitCodePassedOn() throws Exception {
    machine.tool("mvn", "case $* in *verify*) echo '[ERROR] The JVM has crashed'; exit 4 ;; esac");
    Result result = machine.vmft("test");
    assertThat(result.exit()).isEqualTo(4);
    assertThat(result.err()).contains("The JVM has crashed");
  }

  @Test
  void reasonForASkipComesFromItsException() throws Exception {
    machine.withTestReport(
        "PairTest",
        """
        <skipped type="TestAbortedException"><![CDATA[org.opentest4j.TestAbortedException:\s
        assumption was not met due to: [run as root]\s
        expected: 0
        \tat vmft.PairTest.boots(PairTest.java:1)
        ]]></skipped>\
        """);

    assertThat(machine.vmft("test").exit()).isZero();

    assertThat(machine.clone.resolve("target/test-quick.log"))
        .content()
        .contains("skipped: PairTest#boots [run as root] expected: 0\n");
  }

  @Test
  void interruptedBuildIsNoFailure() throws Exception {
    Result result = machine.tool("mvn", "exit 130").vmft("test");
    assertThat(result.exit()).isEqualTo(130);
    assertThat(result.err()).endsWith("vmft: interrupted\n").doesNotContain("failed");
  }

  @Test
  void mistypedOptionIsRefusedBeforeTheBuild() throws Exception {
    Result result =
        machine.tool("mvn", "echo ' -o,--offline  Work offline'").vmft("test", "--slwo");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("unknown option '--slwo'").hasLineCount(1);
    assertThat(machine.vmft("test", "--offline").err()).contains("building");
  }

  @Test
  void fullDiskIsNamed() throws Exception {
    Path stamps = Files.createDirectories(machine.clone.resolve("target/stamps"));
    Files.createSymbolicLink(stamps.resolve("guests.new"), Path.of("/dev/full"));

    Result result = machine.vmft("test");

    assertThat(result.exit()).isEqualTo(3);
    assertThat(result.err()).contains("make room").hasLineCount(1);
  }

  @Test
  void failureWithoutAReportFailsTheRun() throws Exception {
    machine.tool("mvn", "echo '[ERROR] Tests run: 1, Failures: 1'");
    assertThat(machine.vmft("test").exit()).isEqualTo(1);
  }

  @Test
  void runWithoutTestsFails() throws Exception {
    Result result = machine.vmft("test", "--end-to-end", "-Dtest=UnitTest");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("no end-to-end test matches '-Dtest=UnitTest'");
    assertThat(result.out()).doesNotContain("PASSED");
  }

  @Test
  void taggedTestsRunOnTheLastBuildUntilATestChanges() throws Exception {
    Path tests = Files.createDirectories(machine.clone.resolve("demo/src/test/java/vmft"));
    for (String tag : List.of("slow", "end-to-end")) {
      Files.writeString(tests.resolve(tag + "Test.java"), "@Tag(\"%s\")".formatted(tag));
    }
    machine.withTestReport("PairTest", "");

    assertThat(machine.vmft("test", "--slow").exit()).isZero();
    assertThat(machine.vmft("test", "--end-to-end").exit()).isZero();

    List<String> calls = machine.callsOf("mvn");
    assertThat(calls).hasSize(3);
    assertThat(calls.get(1)).contains(" -Dgroups=slow ", "includes=vmft/slowTest.java ");
    assertThat(calls.get(2))
        .contains(" -Dgroups=end-to-end ", " -Dtest.processes=1 ")
        .contains("includes=vmft/end-to-endTest.java ")
        .doesNotContain(" -T ");

    Files.delete(tests.resolve("slowTest.java"));
    assertThat(machine.vmft("test").err()).contains("building Java code");
  }

  @Test
  void rootRunsEndToEndTestsInNamespacesAndOtherUsersOneAtATime() throws Exception {
    machine.tool("unshare", "").tool("pasta", "").withTestReport("PairTest", "");

    assertThat(machine.tool("id", "echo 0").vmft("test", "--end-to-end").exit()).isZero();
    assertThat(machine.callsOf("mvn"))
        .last()
        .asString()
        .contains(" -DreuseForks=false ", "/tools/isolated/bin/java ")
        .doesNotContain("test.processes");

    assertThat(machine.tool("id", "echo 1000").vmft("test", "--end-to-end").exit()).isZero();
    assertThat(machine.callsOf("mvn")).last().asString().contains(" -Dtest.processes=1 ");
  }

  @Test
  void singleCampaignTestFindsTheLauncherReady() throws Exception {
    Path tests = Files.createDirectories(machine.clone.resolve("demo/src/test/java/vmft"));
    Files.writeString(tests.resolve("HostsTest.java"), "@Tag(\"%s\")".formatted("campaign"));
    machine.withTestReport("HostsTest", "");

    assertThat(machine.vmft("test", "HostsTest").exit()).isZero();

    assertThat(machine.vmft("host").err()).doesNotContain("building");
  }

  @Test
  void ciRefusesSkippedTestsUnlessTheirClassMaySkip() throws Exception {
    assertThat(skipInCi("StateTest").exit()).isZero();

    Result result = skipInCi("OtherStateTest");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("must run in CI", "OtherStateTest#boots no lab");
  }

  @Test
  void ciSkipsTheTutorialOnlyWhereTheKernelRefusesNamespaces() throws Exception {
    machine.tool("unshare", "exit 1");
    assertThat(skipInCi("OperatingGuideTest").exit()).isZero();

    machine.tool("unshare", "");
    assertThat(skipInCi("OperatingGuideTest").exit()).isEqualTo(1);
  }

  private Result skipInCi(String testClass) throws Exception {
    return machine.withTestReport(testClass, SKIPPED).vmftWith(Map.of("CI", "true"), "test");
  }

  @Test
  void campaignsContinueWhereTheyWereInterruptedAndThenRepeatFailures() throws Exception {
    machine.tool("step", "");
    Files.writeString(
        machine.clone.resolve("tools/campaigns.txt"),
        """
        # The first run ends in the third campaign.
        good    step 1
        bad     step 2; test -e mended
        long    step 3; test -e mended || kill $LAUNCHER
        long-2  step 4
        """);

    assertThat(machine.bash("LAUNCHER=$$ exec ./vmft test --campaigns").exit()).isEqualTo(130);
    assertThat(machine.vmft("test", "--campaigns", "--list").out())
        .matches("good +passed .*\nbad +FAILED .*\nlong +pending\nlong-2 +pending\n");
    assertThat(machine.vmft("test", "--campaigns", "b*").exit()).isEqualTo(1);
    assertThat(machine.bash("LAUNCHER=$$ exec ./vmft test --campaigns 'long*'").err())
        .endsWith("interrupted; ./vmft test --campaigns 'long*' continues\n");

    Files.createFile(machine.clone.resolve("mended"));
    assertThat(machine.vmft("test", "--campaigns").exit()).isZero();
    assertThat(machine.vmft("test", "--campaigns", "--restart", "good").exit()).isZero();
    assertThat(machine.vmft("test", "--campaigns", "other").exit()).isEqualTo(2);

    assertThat(machine.callsOf("step"))
        .map(call -> call.replace("step ", ""))
        .containsExactly("1", "2", "3", "2", "3", "3", "4", "2", "1");
  }

  @Test
  void shortFormOfACampaignDoesNotCountAsTheFullOne() throws Exception {
    machine.tool("step", "");
    Files.writeString(
        machine.clone.resolve("tools/campaigns.txt"), "soak  step 1..{900|9} {|--times 1} | cat\n");

    assertThat(machine.vmft("test", "--campaigns", "--short").exit()).isZero();

    assertThat(machine.vmft("test", "--campaigns", "--list", "--short").out()).contains("passed");
    assertThat(machine.vmft("test", "--campaigns", "--list").out()).contains("pending");
    assertThat(machine.vmft("test", "--campaigns").exit()).isZero();
    assertThat(machine.callsOf("step")).containsExactly("step 1..9 --times 1", "step 1..900");
  }

  @Test
  void campaignsOfTestsShareOneMavenRun() throws Exception {
    assertThat(runCampaignsOfTests("", 0).exit()).isZero();

    assertThat(machine.callsOf("mvn")).hasSize(1);
    assertThat(machine.callsOf("java"))
        .filteredOn(it -> it.contains(" --select-class=vmft.SomeTest"))
        .satisfiesExactly(
            one -> assertThat(one).endsWith(" --include-tag=campaign"),
            two -> assertThat(two).contains(" -Dvmft.rounds=2 ").endsWith("name=.*#random.*"));
  }

  @Test
  void campaignFailsIfItsTestFailsOrIsSkipped() throws Exception {
    assertThat(runCampaignsOfTests("", 1).out()).contains("FAILED").doesNotContain("passed");
    assertThat(runCampaignsOfTests(SKIPPED, 0).out()).contains("FAILED").doesNotContain("passed");
  }

  /** JUnit reports one test with this XML element, and exits with this code. */
  private Result runCampaignsOfTests(String outcome, int exit) throws Exception {
    addTestClass();
    Files.writeString(
        machine.clone.resolve("tools/campaigns.txt"),
        """
        one  ./vmft test SomeTest -Dgroups=campaign
        two  ./vmft test 'SomeTest#random*' -Dvmft.rounds=2
        """);
    machine.withTestReport("SomeTest", outcome);
    machine.bash(
        """
        mkdir -p {checks/lab,common/tls}/target && touch {checks/lab,common/tls}/target/test-class-path
        rm -rf target/stamps
        """);
    return machine.vmftWith(Map.of("JAVA_EXIT", "" + exit), "test", "--campaigns");
  }

  @Test
  void lintChecksEveryShellScriptAndFailsWithShellcheck() throws Exception {
    machine.tool("shellcheck", "[[ $* != *by-line* ]]");
    machine.bash(
        """
        mkdir new target
        echo '#!/bin/busybox sh' >new/by-line
        echo '#!/bin/sh' >target/built
        echo 'true' >new/by-name.sh
        echo '# shellcheck shell=dash' >new/by-directive
        printf '#!/usr/bin/python3\\n#!/bin/sh\\n' >new/python
        """);

    Result result = machine.vmft("test", "--lint");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("shellcheck found faults");
    assertThat(String.join(" ", machine.callsOf("shellcheck")))
        .contains("./vmft", "./new/by-line", "./new/by-name.sh", "./new/by-directive")
        .doesNotContain("python", "built", "pom.xml");
    assertThat(machine.callsOf("mvn")).isEmpty();
  }

  @Test
  void namedTestRunsInItsModuleWithOneMavenRun() throws Exception {
    addTestClass();
    machine.tool(
        "mvn",
        """
        mkdir -p "$VMFT_HOME/common/tls/target/surefire-reports" && cd "$_"
        echo '<testcase name="works"/>' >TEST-SomeTest.xml
        touch -d '1 minute' TEST-SomeTest.xml
        """);

    assertThat(machine.vmft("test", "SomeTest#works", "-Dvmft.rounds=2").exit()).isZero();

    assertThat(machine.callsOf("mvn"))
        .singleElement()
        .asString()
        .contains(" -pl common/tls -am ")
        .endsWith(" test -Dtest=SomeTest#works -Dvmft.rounds=2");
    assertThat(machine.vmft("test", "vmft.SomeTest").exit()).isZero();
    assertThat(machine.tool("mvn", "exit 1").vmft("test", "SomeTest").exit()).isEqualTo(1);
  }

  @Test
  void unknownTestGetsOneLine() throws Exception {
    addTestClass();
    Result noClass = machine.vmft("test", "OtherTest");
    assertThat(noClass.exit()).isEqualTo(2);
    assertThat(noClass.err()).contains("no test class 'OtherTest'").hasLineCount(1);
    assertThat(machine.callsOf("mvn")).isEmpty();

    Result noMethod = machine.vmft("test", "SomeTest#other");
    assertThat(noMethod.exit()).isEqualTo(2);
    assertThat(noMethod.err()).contains("no test matches 'SomeTest#other'").hasLineCount(1);
  }

  private void addTestClass() throws IOException {
    Path tests = machine.clone.resolve("common/tls/src/test/java/vmft");
    Files.writeString(Files.createDirectories(tests).resolve("SomeTest.java"), "");
  }
}
