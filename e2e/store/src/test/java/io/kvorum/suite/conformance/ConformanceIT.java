package io.kvorum.suite.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.suite.docs.KnownDifferences;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Cpus;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs the same operation sequences on Kvorum and etcd, and compares each response field by field.
/// [KnownDifferences] lists the intended differences. Any other difference fails the test, which
/// prints the shortest sequence that reproduces it. So do too many excused steps.
///
/// `-Dseeds=5000` searches longer. Sequences that once failed are kept in `conformance/*.txt`.
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("store")
@SharedJvm
@Cpus(8)
final class ConformanceIT {

  private static final int SEEDS = 40;
  private static final int THRESHOLD_SEEDS = 24;
  private static final int PROXIED_SEEDS = 4;
  private static final Path KEPT =
      ProjectRoot.find().resolve("e2e/store/src/test/resources/conformance");

  /// What was asked for how often, for whoever wants to know.
  private static final Path COVERAGE =
      ProjectRoot.find().resolve("e2e/store/target/conformance-coverage.txt");

  /// Fields that etcd fills itself; what depends on the time; and users without a password, who are
  /// compared by `EtcdctlAuthIT`.
  private static final Set<String> NEVER_TRIED =
      Set.of(
          "AuthUserAddRequest.hashedPassword",
          "AuthUserChangePasswordRequest.hashedPassword",
          "UserAddOptions.no_password",
          "WatchCreateRequest.progress_notify");

  @TempDir private static Path directory;

  @AutoClose private static Contestant etcd;
  @AutoClose private static Contestant kvorum;
  private static KnownDifferences known;
  private static final ExemptionCounts counts = new ExemptionCounts();

  /// A member and the connection to it.
  private record Contestant(Product product, MemberCluster member, Server server)
      implements AutoCloseable {

    static Contestant start(Product product) {
      return start(product, false);
    }

    /// @param proxied whether it is asked through a proxy
    static Contestant start(Product product, boolean proxied) {
      Path data = newDirectory();
      MemberCluster member =
          proxied
              ? MemberCluster.plain(product, data, 1, true)
              : new MemberCluster(product, data, 1);
      member.start("--bcrypt-cost=4");
      return new Contestant(product, member, new Server(member.endpoints()));
    }

    Server.Observed runAndSurvive(List<SequenceStep> steps) {
      Server.Observed observed = server.run(steps);
      member.assertNoCrash();
      return observed;
    }

    @Override
    public void close() {
      server.close();
      member.close();
    }
  }

  private static Path newDirectory() {
    try {
      return Files.createTempDirectory(directory, "member");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @BeforeAll
  static void start() throws IOException {
    known = KnownDifferences.read();
    etcd = Contestant.start(Product.ETCD);
    kvorum = Contestant.start(Product.KVORUM);
  }

  static Stream<Path> keptSequences() throws IOException {
    try (Stream<Path> files = Files.list(KEPT)) {
      return files.sorted().toList().stream();
    }
  }

  @ParameterizedTest
  @MethodSource("keptSequences")
  void sequenceThatOnceFailed(Path file) throws IOException {
    SequenceChecker.Findings findings =
        check(SequenceStep.parseAll(Files.readString(file)), kvorum);
    assertThat(findings.unexplained()).isEmpty();
    assertThat(findings.unanswered()).as("steps that etcd did not answer").isEmpty();
  }

  @Test
  void generatedSequences() throws IOException {
    var coverage = new Coverage();
    Seeds.forEach(
        SEEDS,
        random -> {
          SequenceChecker.Findings findings = requireSame(new Generator(random).sequence(), kvorum);
          findings.agreed().forEach(coverage::add);
          counts.add(findings);
        });
    if (Long.getLong("seed") == null) {
      Files.writeString(COVERAGE, coverage.toString());
      assertThat(coverage.missing()).as("options that were never compared").isEqualTo(NEVER_TRIED);
    }
  }

  @Test
  void sequencesAroundThresholds() {
    Seeds.forEach(
        THRESHOLD_SEEDS,
        random -> counts.add(requireSame(new ThresholdGenerator(random).sequence(), kvorum)));
  }

  @Test
  void generatedSequences_throughAProxy() {
    try (Contestant proxied = Contestant.start(Product.KVORUM, true)) {
      Seeds.forEach(
          PROXIED_SEEDS,
          random -> counts.add(requireSame(new Generator(random).sequence(), proxied)));
    }
  }

  @AfterAll
  static void fewStepsAreExcused() {
    System.out.print(counts);
    if (Long.getLong("seed") == null) {
      assertThat(counts.excess()).as("%s", counts).isEmpty();
    }
  }

  private static SequenceChecker.Findings requireSame(List<SequenceStep> steps, Contestant ours) {
    SequenceChecker.Findings findings = check(steps, ours);
    if (!findings.unexplained().isEmpty()) {
      report(findings.unexplained(), shrunk(steps, ours), ours);
    }
    return findings;
  }

  private static SequenceChecker.Findings check(List<SequenceStep> steps, Contestant ours) {
    return new SequenceChecker(known, ConformanceIT::runOnEtcd, ours::runAndSurvive).check(steps);
  }

  /// Replaces an etcd that stopped answering. If it lives, it may still carry out the last call.
  private static Server.Observed runOnEtcd(List<SequenceStep> steps) {
    Server.Observed observed = etcd.server().run(steps);
    if (observed.isCutShort()) {
      etcd.close();
      etcd = Contestant.start(Product.ETCD);
    }
    return observed;
  }

  /// Leaves out steps as long as a difference remains.
  private static List<SequenceStep> shrunk(List<SequenceStep> steps, Contestant ours) {
    List<SequenceStep> shortest = steps;
    boolean shorter = true;
    while (shorter) {
      shorter = false;
      for (int i = shortest.size() - 1; i >= 0; i--) {
        var without = new ArrayList<>(shortest);
        without.remove(i);
        if (!check(without, ours).unexplained().isEmpty()) {
          shortest = without;
          shorter = true;
        }
      }
    }
    return shortest;
  }

  /// @param first what the whole sequence showed, which may not show again
  private static void report(List<Difference> first, List<SequenceStep> shortest, Contestant ours) {
    var text = new StringBuilder();
    shortest.forEach(step -> text.append(step).append('\n'));
    fail(
        "%s%nfirst seen:%n%s%nshortest sequence:%n%s",
        check(shortest, ours).unexplained(), first, text);
  }
}
