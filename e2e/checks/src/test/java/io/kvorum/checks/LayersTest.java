package io.kvorum.checks;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The direction of dependencies, within modules. Maven guards the borders between modules.
@Order(2)
@Tag("source")
final class LayersTest {

  private static final JavaClasses ALL = compiled();

  private static final String PROGRAMS = "operator|plugin|console|node";

  /// What the planner reads and answers, and the rules of each part of the operator.
  private static final String PLANNER =
      "io\\.kvorum\\.operator\\.(model\\..*|(?!backup\\.BackupRules).*(Rules|Planner)(\\$.*)?)";

  /// The methods that change something in Kubernetes, in a store or in a backup destination.
  private static final Pattern WRITE =
      Pattern.compile(
          String.join(
              "|",
              "io\\.fabric8\\.kubernetes\\.client\\..*#(create|update|patch|replace|edit|accept|delete|evict|scale|restart|undo|pause|resume|exec|upload|serverSideApply|raw|sendAsync|consumeBytes).*",
              "io\\.javaoperatorsdk\\..*(UpdateControl#patch|CacheUtils#|ResourceOperations#).*",
              "io\\.grpc\\.stub\\.ClientCalls#.*|.*Grpc#new.*Stub",
              ".*\\.AdminClient#(?!(<init>|statuses|statusesOfSome|members|read|dataHash|memory|keepOnly|watchLeader|onLeaderLoss|logInWith|logOut|takeAccessDenied|silence|warmUp|close)$).*",
              ".*\\.(StoreStates#write|Finalizers#set|SavedStatus#(write|expire)|Jobs#(create|delete))",
              ".*\\.(Destination|ClusterDirectory)#(delete|abortUploads)"));

  /// The classes of gRPC and Netty that any release may change, and those that intercept frames.
  private static final String INTERNALS =
      String.join(
          "|",
          "io\\.(grpc|netty)\\.(.*\\.)?(internal\\.|Internal).*",
          // gRPC annotates these as internal. Its jars are not on this test's class path.
          "io\\.grpc\\.netty\\.(GrpcHttp2ConnectionHandler|ProtocolNegotiationEvent|.*Provider)",
          "io\\.grpc\\.((Server|ManagedChannel)(Provider|Registry)|.*Metric.*|Uri|QueryParams)",
          "io\\.grpc\\.(util\\.(?!Forwarding).*(LoadBalancer|HealthProducer).*|.*BinaryLogProvider)",
          "io\\.netty\\.handler\\.codec\\.http2\\.Http2Frame(Listener.*|Adapter|Types)");

  /// Before you add one, add what it deletes or overwrites to `docs/run/deletions.md`.
  private static final List<String> WRITERS =
      List.of(
          // They perform the planner's steps.
          "StepExecutor",
          "Ownership",
          "OperationMapper",
          "CertificateSteps",
          "CertManagerRequest",
          "Secrets",
          "RecoverySteps",
          "ClosingSteps",
          "StandbySteps",
          // They act for the other kinds, or report.
          "ClusterReconciler",
          "OperationReconciler",
          "BackupReconciler",
          "ScheduleReconciler",
          "BackupObjects",
          "FormerPlaces",
          "PlacesOnClaims",
          "AccountCalls",
          "UserSecret",
          "UserStatuses",
          "EventRecorder",
          "MissingCrds",
          "LeaderElection",
          // They write for the classes above.
          "CheckedHttpClient",
          "AdminClient",
          "Finalizers",
          "Jobs",
          "SavedStatus",
          "StoreStates",
          // Their calls change nothing: dry runs, access reviews, and reads of the standby's
          // record and of the CRDs' schemas.
          "PodDryRun",
          "CtlJob",
          "StartupChecks",
          "MemberCalls",
          "InstalledCrds",
          // They run in Jobs.
          "Catalog",
          "Pruner",
          "ClusterDirectory");

  @Test
  void httpRoutes_cannotBypassTheMemoryPool() {
    classes()
        .that()
        .implement("io.kvorum.node.transport.http.HttpRequestHandler")
        .should()
        .beAssignableTo("io.kvorum.node.transport.http.BufferedBody")
        .orShould()
        .haveSimpleName("GatewayCall")
        .check(ALL);
    noClasses()
        .that()
        .resideInAnyPackage("io.kvorum.node.server..", "io.kvorum.node.proxy..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("com.sun.net.httpserver..")
        .check(ALL);
  }

  @Test
  void internalsOfGrpcAndNetty_areUsedByOnePackage() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.kvorum.node.transport.internals")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(INTERNALS)
        .check(ALL);
    assertThat(callers("\\w+", Pattern.compile("io\\.netty\\..*#unsafe")))
        .containsExactly("ForcedClose");
  }

  @Test
  void internalsOfFabric8AndTheOperatorSdk_areNotUsed() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "io\\.(fabric8|javaoperatorsdk)\\..*(\\.impl\\.|\\.internal\\.|Internal).*")
        .check(ALL);
    classes()
        .that()
        .areAssignableTo("io.javaoperatorsdk.operator.api.monitoring.Metrics")
        .should()
        .haveSimpleName("OperatorMetrics")
        .check(ALL);
  }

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

  /// Gson is on the class path only because gRPC needs it.
  @Test
  void json_isLeftToJackson() {
    noClasses().should().dependOnClassesThat().resideInAPackage("com.google.gson..").check(ALL);
  }

  /// A limit that is taken from the heap elsewhere would be missing from the budget's sum.
  @Test
  void member_takesItsShareOfTheHeapOnlyFromTheBudget() {
    assertThat(
            callers(
                "node\\.(server|transport|datadir|storage|config|net)",
                Pattern.compile("java\\.lang\\.Runtime#maxMemory")))
        .containsExactly("HeapBudget");
  }

  /// Any other timer would hide its task's failure.
  @Test
  void programs_scheduleOnlyThroughTimers() {
    assertThat(
            callers(
                PROGRAMS,
                Pattern.compile("(java|io\\.netty|io\\.grpc|com\\.google)\\..*#schedule.*")))
        .containsExactly("Timers");
  }

  /// These classes wait for what they submit. Others use `execute`, which does not hide a failure.
  @Test
  void programs_submitOnlyWhatTheyWaitFor() {
    assertThat(callers(PROGRAMS, Pattern.compile("(java|io\\.netty)\\..*#submit")))
        .isSubsetOf(
            "EndpointCommands",
            "ImportSource",
            "Incompatibilities",
            "OpenConnections",
            "RaftStage",
            "SourceConnection");
  }

  @Test
  void operatorAndArchive_writeOnlyInTheListedClasses() {
    assertThat(callers(WRITE)).containsExactlyInAnyOrderElementsOf(WRITERS);
  }

  /// `Main` puts both clients behind the guard.
  @Test
  void operator_hasNoUnguardedClient() {
    assertThat(
            callers(
                Pattern.compile(
                    ".*\\.(KubernetesClients#of|(AdminClient|KubernetesClient(Builder|Impl))#<init>)|io\\.fabric8\\..*#(newClient|withRequestConfig)")))
        .containsExactlyInAnyOrder("Main", "KubernetesClients", "CheckedHttpClient");
  }

  /// The outermost classes of the operator and the archive that call or refer to such a method.
  private static List<String> callers(Pattern method) {
    return callers("operator|node\\.backup", method);
  }

  private static List<String> callers(String packages, Pattern method) {
    return ALL.stream()
        .filter(type -> type.getName().matches("io\\.kvorum\\.(" + packages + ")\\..*"))
        .filter(type ->
            type.getCodeUnitAccessesFromSelf().stream()
                .map(LayersTest::target)
                .anyMatch(method.asMatchPredicate()))
        .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""))
        .distinct()
        .toList();
  }

  private static String target(JavaAccess<?> access) {
    return access.getTargetOwner().getName() + "#" + access.getName();
  }

  /// The harness is left out, as the tests are whose code it holds.
  private static JavaClasses compiled() {
    return new ClassFileImporter()
        .importPaths(
            MavenModule.all().stream()
                .filter(module -> module.hasMainCode() && !module.name().equals("e2e/harness"))
                .map(MavenModule::classes)
                .toList());
  }
}
