package io.kvorum.suite.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.grpc.StatusRuntimeException;
import io.kvorum.suite.docs.KnownDifferences;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs the same operation sequences on Kvorum and etcd, and compares each response field by field.
/// docs/use/compatibility.md lists the intended differences. Any other difference fails the test,
/// which prints the shortest sequence that reproduces it.
///
/// `-Dseeds=5000` searches longer. Sequences that once failed are kept in `conformance/*.txt`.
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("store")
final class ConformanceIT {

  private static final int SEEDS = 40;
  private static final int PROXIED_SEEDS = 4;
  private static final int MAX_TIMEOUTS = 10;
  private static final Path KEPT =
      ProjectRoot.find().resolve("e2e/suite/src/test/resources/conformance");

  /// What was asked for how often, for whoever wants to know.
  private static final Path COVERAGE =
      ProjectRoot.find().resolve("e2e/suite/target/conformance-coverage.txt");

  /// What 3.4 does not have; what depends on the time; and users without a password, who are
  /// compared by `EtcdctlAuthIT`.
  private static final Set<String> NEVER_TRIED =
      Set.of(
          "AuthUserAddRequest.hashedPassword",
          "AuthUserChangePasswordRequest.hashedPassword",
          "MemberListRequest.linearizable",
          "UserAddOptions.no_password",
          "WatchCreateRequest.progress_notify");

  @TempDir private static Path folder;

  @AutoClose private static Contestant etcd;
  @AutoClose private static Contestant kvorum;
  private static KnownDifferences known;

  /// How often a slow machine made etcd give up.
  private static int timeouts;

  private final Coverage coverage = new Coverage();

  /// A member and the connection to it.
  private record Contestant(Product product, MemberCluster member, Server server)
      implements AutoCloseable {

    static Contestant start(Product product) throws IOException {
      return start(product, false);
    }

    /// @param proxied whether it is asked through a proxy
    static Contestant start(Product product, boolean proxied) throws IOException {
      Path data = Files.createTempDirectory(folder, "member");
      MemberCluster member =
          proxied
              ? MemberCluster.plain(product, data, 1, true)
              : new MemberCluster(product, data, 1);
      member.start("--bcrypt-cost=4");
      return new Contestant(product, member, new Server(member.endpoints()));
    }

    /// What it answers; nothing when its process dies of it.
    Optional<Server.Observed> run(List<SequenceStep> steps) {
      try {
        return Optional.of(server.run(steps));
      } catch (StatusRuntimeException e) {
        if (member.isAlive()) {
          throw e;
        }
        return Optional.empty();
      }
    }

    @Override
    public void close() {
      server.close();
      member.close();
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
    assertThat(unexplained(SequenceStep.parseAll(Files.readString(file)), kvorum)).isEmpty();
  }

  @Test
  void generatedSequences() throws IOException {
    Seeds.forEach(
        SEEDS,
        random -> {
          List<SequenceStep> steps = new Generator(random).sequence();
          steps.forEach(coverage::add);
          requireSame(steps, kvorum);
        });
    assertThat(timeouts).as("sequences that say nothing").isLessThan(MAX_TIMEOUTS);
    if (Long.getLong("seed") == null) {
      Files.writeString(COVERAGE, coverage.toString());
      assertThat(coverage.missing()).as("options that were never tried").isEqualTo(NEVER_TRIED);
    }
  }

  @Test
  void generatedSequences_throughAProxy() throws IOException {
    try (Contestant proxied = Contestant.start(Product.KVORUM, true)) {
      Seeds.forEach(
          PROXIED_SEEDS, random -> requireSame(new Generator(random).sequence(), proxied));
    }
  }

  private static void requireSame(List<SequenceStep> steps, Contestant ours) throws IOException {
    List<Difference> differences = unexplained(steps, ours);
    if (!differences.isEmpty()) {
      report(differences, shrunk(steps, ours), ours);
    }
  }

  /// Of a sequence that kills etcd, the one thing that counts is that Kvorum lives; of one in which
  /// etcd ran out of time, nothing does.
  private static List<Difference> unexplained(List<SequenceStep> steps, Contestant contestant)
      throws IOException {
    Server.Observed ours =
        contestant
            .run(steps)
            .orElseThrow(() -> new AssertionError(contestant.member().lastWords()));
    Optional<Server.Observed> theirs = etcd.run(steps);
    if (theirs.isEmpty()) {
      etcd.close();
      etcd = Contestant.start(Product.ETCD);
      return List.of();
    }
    if (theirs.orElseThrow().answers().stream().anyMatch(Server.Answer::isTimeout)) {
      timeouts++;
      return List.of();
    }
    return Difference.unexplained(Difference.between(steps, theirs.orElseThrow(), ours), known);
  }

  /// Leaves out steps as long as a difference remains.
  private static List<SequenceStep> shrunk(List<SequenceStep> steps, Contestant ours)
      throws IOException {
    List<SequenceStep> shortest = steps;
    boolean shorter = true;
    while (shorter) {
      shorter = false;
      for (int i = shortest.size() - 1; i >= 0; i--) {
        var without = new ArrayList<>(shortest);
        without.remove(i);
        if (!unexplained(without, ours).isEmpty()) {
          shortest = without;
          shorter = true;
        }
      }
    }
    return shortest;
  }

  /// @param first what the whole sequence showed, which may not show again
  private static void report(List<Difference> first, List<SequenceStep> shortest, Contestant ours)
      throws IOException {
    var text = new StringBuilder();
    shortest.forEach(step -> text.append(step).append('\n'));
    fail("%s%nfirst seen:%n%s%nshortest sequence:%n%s", unexplained(shortest, ours), first, text);
  }
}
