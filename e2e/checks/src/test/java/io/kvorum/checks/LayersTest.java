package io.kvorum.checks;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The direction of dependencies, within modules. Maven guards the borders between modules.
@Order(2)
@Tag("source")
final class LayersTest {

  private static final JavaClasses ALL = compiled();

  /// What the planner reads and answers, and the rules of each part of the operator.
  private static final String PLANNER =
      "io\\.kvorum\\.operator\\.(model\\..*|(?!backup\\.BackupRules).*(Rules|Planner)(\\$.*)?)";

  /// Every package is a slice of its own, root packages and subpackages included.
  @Test
  void packages_haveNoCycles() {
    slices().matching("io.kvorum.(**)").should().beFreeOfCycles().check(ALL);
  }

  @Test
  void core_usesOnlyTheJdksBasicTypes() {
    classes()
        .that()
        .resideInAPackage("io.kvorum.node.core..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "io.kvorum.node.core..",
            "org.jspecify..",
            "java.lang..",
            "java.util..",
            "java.nio",
            "java.nio.charset",
            "java.io")
        .check(ALL);
  }

  @Test
  void coreAndPlanner_haveNoClockThreadOrUnseededRandomness() {
    noClasses()
        .that()
        .resideInAnyPackage("io.kvorum.node.core..", "io.kvorum.node.standby..")
        .or()
        .haveNameMatching(PLANNER)
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(Math.class, "random")
        .orShould()
        .dependOnClassesThat()
        .areAssignableTo(Thread.class)
        .orShould()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.util.concurrent.ThreadLocalRandom")
        .orShould()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.security.SecureRandom")
        .check(ALL);
  }

  @Test
  void fakes_areUsedOnlyByTheSimulator() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.kvorum.node.core.fakes..", "io.kvorum.node.sim..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.kvorum.node.core.fakes..")
        .check(ALL);
  }

  @Test
  void raftLogAndKv_dependOnNothingAboveThem() {
    noClasses()
        .that()
        .resideInAPackage("io.kvorum.node.core.raft..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.kvorum.node.core.kv..",
            "io.kvorum.node.core.replica..",
            "io.kvorum.node.core.log..")
        .check(ALL);
    noClasses()
        .that()
        .resideInAPackage("io.kvorum.node.core.kv..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.kvorum.node.core.raft..",
            "io.kvorum.node.core.replica..",
            "io.kvorum.node.core.log..")
        .check(ALL);
  }

  @Test
  void planner_callsNeitherKubernetesNorTheStore() {
    noClasses()
        .that()
        .haveNameMatching(PLANNER)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.fabric8.kubernetes.client..", "io.javaoperatorsdk..", "io.grpc..")
        .check(ALL);
  }

  @Test
  void channels_areBuiltOnlyByTheClientTheMemberAndTheProxies() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.kvorum.node.client..", "io.kvorum.node.server..", "io.kvorum.node.proxy..")
        .should()
        .dependOnClassesThat()
        .haveNameMatching("io\\.grpc\\..*ChannelBuilder")
        .check(ALL);
  }

  private static JavaClasses compiled() {
    return new ClassFileImporter()
        .importPaths(
            MavenModule.all().stream()
                .filter(MavenModule::hasMainCode)
                .map(MavenModule::classes)
                .toList());
  }
}
