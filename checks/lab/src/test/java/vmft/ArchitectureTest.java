package vmft;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.core.Daemon;
import vmft.core.DurableFile;
import vmft.host.loops.Disposal;
import vmft.host.loops.MachineFiles;
import vmft.host.records.Copies;
import vmft.host.records.Fleet;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.tas.raft.TermTable;

/**
 * Rules for dependencies. They are tested here because this module depends on all others.
 *
 * <p>The first rules keep the core pure: a machine that reads a clock diverges from its backup, and
 * a protocol that does cannot be simulated.
 */
@ArchTag("slow")
@AnalyzeClasses(packages = "vmft", importOptions = DoNotIncludeTests.class)
final class ArchitectureTest {
  private static final String[] PURE = {
    "vmft.log",
    "vmft.channel",
    "vmft.console",
    "vmft.engine",
    "vmft.device..",
    "vmft.machine",
    "vmft.riscv64",
    "vmft.amd64",
    "vmft.snapshot",
    "vmft.replay",
    "vmft.protocol",
    "vmft.host.records",
    "vmft.host.decisions",
    "vmft.replica",
    "vmft.sim"
  };

  @ArchTest
  static final ArchRule coreUsesNoThreads =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat(
              resideInAPackage("java.util.concurrent..").and(not(belongToAnyOf(TimeUnit.class))))
          .orShould()
          .dependOnClassesThat()
          .belongToAnyOf(Thread.class, ThreadLocal.class);

  @ArchTest
  static final ArchRule coreReadsNoClock =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .dependOnClassesThat(
              resideInAPackage("java.time..").and(not(belongToAnyOf(Duration.class))));

  @ArchTest
  static final ArchRule coreUsesNoRandomNumbers =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(java.util.Random.class, java.security.SecureRandom.class)
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.util.UUID")
          .orShould()
          .callMethod(Math.class, "random");

  @ArchTest
  static final ArchRule coreUsesNoFilesSocketsOrProperties =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(
                      "java.io..", "java.net..", "java.nio.file..", "java.nio.channels..")
                  .and(not(belongToAnyOf(ByteArrayOutputStream.class, InetSocketAddress.class))))
          .orShould()
          .callMethod(System.class, "getenv", String.class)
          .orShould()
          .callMethod(System.class, "getProperty", String.class)
          .orShould()
          .accessField(System.class, "out");

  /** Controllers may know of an IOException, but all else comes through their ports. */
  @ArchTest
  static final ArchRule controllersRunInTheSimulator =
      noClasses()
          .that()
          .resideInAPackage("vmft.host.loops")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(
                      "java.io..",
                      "java.net..",
                      "java.nio..",
                      "java.security..",
                      "java.time..",
                      "java.util.concurrent..")
                  .and(
                      not(
                          belongToAnyOf(
                              java.io.IOException.class, Duration.class, TimeUnit.class))))
          .orShould()
          .dependOnClassesThat()
          .belongToAnyOf(Thread.class, System.class, java.util.Random.class);

  /** A checker that asks vmft for its opinion would share its bugs. */
  @ArchTest
  static final ArchRule checkersOfTheFleetCallNoDecision =
      noClasses()
          .that()
          .haveNameMatching("vmft.sim.fleet.(Truth|ConfirmedData|Inspector|DiskSurvey|Node)")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("vmft.host.decisions", "vmft.tas..")
                  .or(
                      belongToAnyOf(
                          Fleet.class,
                          MachineRecord.class,
                          MachineState.class,
                          Copies.class,
                          Inventory.class)));

  @ArchTest
  static final ArchRule onlyDisposalDestroysCopies =
      noClasses()
          .that(not(belongToAnyOf(Disposal.class)))
          .should()
          .accessTargetWhere(
              describe(
                  "a copy is deleted or overwritten",
                  access ->
                      access.getTargetOwner().isAssignableTo(MachineFiles.class)
                          && access.getName().matches("delete.*|recycleCopy")));

  @ArchTest
  static final ArchRule coreKnowsNoAdapters =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat(
              resideInAnyPackage(
                      "vmft.linux",
                      "vmft.channel.netty..",
                      "vmft.net.netty..",
                      "vmft.net.gateway..",
                      "vmft.net.tap..",
                      "vmft.console.netty..",
                      "vmft.riscv64.unicorn..",
                      "vmft.engine.jit..",
                      "vmft.riscv64.jit..",
                      "vmft.amd64.jit..",
                      "vmft.replica.runtime..",
                      "vmft.tas.raft..")
                  // It decides who wins, so the simulator runs it.
                  .and(not(equivalentTo(TermTable.class))));

  @ArchTest
  static final ArchRule onlyUnicornUsesJna =
      noClasses()
          .that()
          .resideOutsideOfPackage("vmft.riscv64.unicorn..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("com.sun.jna..");

  @ArchTest
  static final ArchRule onePackageCallsNativeCode =
      noClasses()
          .that()
          .resideOutsideOfPackage("vmft.linux")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("java.lang.foreign");

  @ArchTest
  static final ArchRule onlyNettyPackagesUseNetty =
      classes()
          .that(resideInAPackage("vmft.."))
          .and()
          .resideOutsideOfPackages(
              "vmft.channel.netty..",
              "vmft.net.netty..",
              "vmft.net.gateway", // only the codec of DNS
              "vmft.console.netty..",
              "vmft.nbd..netty..",
              "vmft.watch.netty..",
              "vmft.tls..")
          .should()
          .onlyDependOnClassesThat(not(resideInAPackage("io.netty..")));

  @ArchTest
  static final ArchRule onlyRaftPackageUsesRatis =
      classes()
          .that(resideInAPackage("vmft.."))
          .and()
          .resideOutsideOfPackage("vmft.tas.raft..")
          .should()
          .onlyDependOnClassesThat(not(resideInAPackage("org.apache.ratis..")));

  @ArchTest
  static final ArchRule onlyCommandsKnowTheCommandLine =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "vmft.cli..",
              "vmft.cluster..",
              "vmft.demo..",
              "vmft.lab..",
              "vmft.soak..",
              "vmft.bench..",
              "vmft.fuzz..",
              "vmft.conformance..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("picocli..", "vmft.cli..")
          .orShould()
          .callMethod(System.class, "exit", int.class);

  /**
   * Files are renamed only by {@code DurableFile}, because a file that was renamed without being
   * forced can be empty after a power failure.
   */
  @ArchTest
  static final ArchRule onlyDurableFileRenamesFiles =
      noClasses()
          .that()
          .doNotBelongToAnyOf(DurableFile.class)
          .should()
          .accessTargetWhere(
              describe(
                  "renames a file",
                  access ->
                      access
                          .getTarget()
                          .getFullName()
                          .matches(
                              "java\\.(nio\\.file\\.Files\\.move|io\\.File\\.renameTo)\\(.*")));

  /** Tasks name their executor; see {@link Daemon#executor}. */
  @ArchTest
  static final ArchRule noTaskRunsInTheCommonPool =
      noClasses()
          .should()
          .accessTargetWhere(
              describe(
                  "uses the default executor",
                  access ->
                      access
                          .getTarget()
                          .getFullName()
                          .matches(
                              "java\\.util\\.concurrent\\.Complet\\w+\\.(\\w+Async|delayedExecutor)\\((?!.*Executor\\)).*")));

  /**
   * The library stays compatible, so neither its signatures nor its code may name anything else.
   */
  @ArchTest
  static final ArchRule libraryShowsNoInternalType =
      classes()
          .that()
          .resideInAPackage("vmft.api..")
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage("vmft.api", "java..");

  /**
   * Only {@code vmft.setup} chooses an architecture. The library, gdb's registers, QEMU's options
   * and the comparisons of engines show RISC-V to their users.
   */
  @ArchTest
  static final ArchRule sharedCodeKnowsNoArchitecture =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "vmft.riscv64..", "vmft.setup", "vmft.cli.qemu", "vmft.conformance", "vmft.fuzz..")
          .and()
          .haveNameNotMatching(
              "vmft.(library.View|debug.(RiscvRegisters|Monitor|PageTable|Backtrace)"
                  + "|inspect.Lockstep|lab.ConformanceCommand)(\\$.*)?")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("vmft.riscv64..");

  @ArchTest
  static final ArchRule onlySetupFuzzersAndRegistersKnowAmd64 =
      noClasses()
          .that()
          .resideOutsideOfPackages("vmft.amd64..", "vmft.setup", "vmft.fuzz..")
          .and()
          .haveNameNotMatching(
              "vmft.(library.View|debug.(Amd64Registers|Tasks|PageTable|Backtrace))(\\$.*)?")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("vmft.amd64..", "com.github.icedland..");

  @ArchTest
  static void sharedHypervisorNamesNoPartOfRiscv(JavaClasses unused) throws IOException {
    Path sources = Path.of("../../hypervisor/src/main/java/vmft");
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!sources.relativize(file).toString().matches("(riscv64|api)/.*|amd64/Amd64Hart.java")) {
          assertThat(Files.readString(file))
              .as("%s", file)
              .doesNotContainPattern("(?i)\\b(csr|sbi|plic|clint)");
        }
      }
    }
  }

  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices().matching("vmft.(**)").should().beFreeOfCycles();

  private ArchitectureTest() {}
}
