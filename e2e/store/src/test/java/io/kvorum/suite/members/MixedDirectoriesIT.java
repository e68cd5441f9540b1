package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Members that start on data directories which somebody has restored, emptied or copied by hand.
/// All have the same flags, and so the same IDs.
@Timeout(600)
@Tag("store")
final class MixedDirectoriesIT {

  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final int OTHER_HISTORY = 65;

  /// What a member logs about a peer with another history.
  private static final String DIFFERENT_DATA = "hold different data";

  private static final List<String> REASONS =
      List.of(
          DIFFERENT_DATA,
          "has already been bootstrapped",
          "durable entries are lost",
          "cluster ID mismatch",
          // Both the caller and the called log this if they are not who the other expects.
          "at this address, but the receiver is member");

  @TempDir private Path directory;
  private MemberCluster cluster;

  /// What a member's data directory is.
  private enum Kind {
    CURRENT,
    /// An earlier copy of the current directory.
    OLD,
    EMPTY,
    RESTORED_FROM_OLD,
    RESTORED_FROM_CURRENT,
    /// Restored from the old backup, and then used by a whole cluster.
    RESTORED_AND_USED,
    /// Of a cluster that was formed again with the same flags.
    FORMED_AGAIN,
    /// Of a cluster with another token.
    FOREIGN,
    /// The current directory of the next member.
    NEIGHBOURS
  }

  /// The keys that each kind of directory holds.
  private final Map<Kind, List<String>> keys = new EnumMap<>(Kind.class);

  @BeforeEach
  void createCluster() {
    cluster = MemberCluster.plain(Product.KVORUM, directory, 3, false);
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  @Test
  void oneRestoredMember_stops_andTheOthersGoOn() {
    cluster.start();
    IntStream.range(0, 10).forEach(i -> cluster.succeed("put", "key" + i, "value"));
    Path backup = save("backup");
    MemberProcess restored = cluster.member(2);
    restored.close();
    // A leader that knows how far the member had come would notice the loss by itself.
    for (MemberProcess other : cluster.members().subList(0, 2)) {
      other.close();
      start(other);
    }
    cluster.members().subList(0, 2).forEach(MemberProcess::awaitHealthy);
    restore(restored, backup);
    start(restored);

    await("it stops or serves", () -> !restored.program().isAlive() || isReady(restored));
    assertThat(isReady(restored)).as(() -> "it is ready, with " + statuses()).isFalse();
    assertThat(restored.program().awaitExit(BOUND)).isEqualTo(OTHER_HISTORY);
    assertThat(restored.program().errors())
        .contains(DIFFERENT_DATA, "a backup at revision 11", "keep this data directory");
    for (MemberProcess other : cluster.members().subList(0, 2)) {
      assertThat(cluster.succeedAt(other.endpoint(), "put", "more", "value")).isEqualTo("OK\n");
    }
  }

  @Test
  void membersRestoredFromTheirOwnBackups_serveNothing_untilAllGetTheSame() {
    var backups = new ArrayList<Path>();
    try (var source = MemberCluster.plain(Product.KVORUM, directory, 1, false).start()) {
      for (int i = 0; i < 3; i++) {
        source.succeed("put", "key", "value" + i);
        backups.add(directory.resolve("backup" + i));
        source.succeed("snapshot", "save", backups.getLast().toString());
      }
    }
    IntStream.range(0, 3).forEach(i -> restore(cluster.member(i), backups.get(i)));
    cluster.members().forEach(this::start);
    for (MemberProcess member : cluster.members()) {
      await(member.name() + " says why or serves", () -> saysWhy(member) || isReady(member));
      assertThat(isReady(member)).as(() -> "it is ready, with " + statuses()).isFalse();
    }

    // The remedy. The directory of the chosen backup has not suffered, and stays.
    cluster.close();
    cluster.members().subList(0, 2).forEach(member -> restore(member, backups.getLast()));
    cluster.start();
    for (MemberProcess member : cluster.members()) {
      assertThat(cluster.succeedAt(member.endpoint(), "get", "key")).isEqualTo("key\nvalue2\n");
    }
  }

  @Test
  @Timeout(7_200)
  void anyMix_servesOneHistory_andDestroysNothing() {
    prepareAllKinds();
    Seeds.forEach(
        12,
        random -> {
          List<Kind> mix = draw(random);
          var order = new ArrayList<>(cluster.members());
          Collections.shuffle(order, new Random(random.nextLong()));
          try {
            check(mix, order);
          } catch (AssertionError failure) {
            throw new AssertionError(mix + "\n" + cluster.logTails(), failure);
          }
        });
  }

  /// Most mixes have a majority of one kind, because only that can harm the third.
  private static List<Kind> draw(RandomGenerator random) {
    var mix = new ArrayList<Kind>();
    for (int i = 0; i < 3; i++) {
      mix.add(Kind.values()[random.nextInt(Kind.values().length)]);
    }
    if (random.nextInt(3) > 0) {
      int from = random.nextInt(3);
      mix.set((from + 1) % 3, mix.get(from));
    }
    return mix;
  }

  private void check(List<Kind> mix, List<MemberProcess> order) {
    cluster.close();
    for (int i = 0; i < 3; i++) {
      place(mix.get(i), i);
    }
    order.forEach(this::start);
    for (int i = 0; i < 3; i++) {
      MemberProcess member = cluster.member(i);
      Kind kind = mix.get(i);
      // An empty member rightly stops if a peer remembers it.
      boolean mustServe =
          Collections.frequency(mix, kind) > 1 && kind != Kind.EMPTY && kind != Kind.NEIGHBOURS;
      await(
          member.name() + " serves, or says why not",
          () -> isReady(member) || (!mustServe && (saysWhy(member) || isLeftAlone(member))));
    }
    List<MemberProcess> serving = cluster.members().stream().filter(this::isReady).toList();
    serving.forEach(member -> cluster.succeedAt(member.endpoint(), "put", member.name(), "new"));
    assertThat(serving.stream().map(this::contents).distinct()).hasSizeLessThan(2);
    System.out.println(mix + ": " + serving.stream().map(MemberProcess::name).toList() + " serve");

    cluster.close();
    for (int i = 0; i < 3; i++) {
      if (mix.get(i) != Kind.EMPTY) {
        assertThat(keysOfAlone(cluster.member(i))).containsAll(keysOf(mix.get(i)));
      }
    }
  }

  private boolean isLeftAlone(MemberProcess member) {
    return cluster.members().stream()
        .allMatch(other -> other == member || (!other.program().isAlive() && saysWhy(other)));
  }

  private String contents(MemberProcess member) {
    return cluster
        .succeedAt(member.endpoint(), "get", "", "--prefix", "-w=fields")
        .replaceAll("\"(MemberID|RaftTerm)\".*", "");
  }

  private List<String> keysOfAlone(MemberProcess member) {
    start(member, "--force-new-cluster", "--ignore-damage");
    member.awaitHealthy();
    String found = cluster.succeedAt(member.endpoint(), "get", "", "--prefix", "--keys-only");
    member.close();
    return found.lines().toList();
  }

  private void prepareAllKinds() {
    use(Kind.OLD, List.of());
    use(Kind.CURRENT, keysOf(Kind.OLD));
    keys.put(Kind.NEIGHBOURS, keysOf(Kind.CURRENT));
    for (Kind source : List.of(Kind.CURRENT, Kind.OLD)) {
      cluster.members().forEach(member -> restore(member, directory.resolve(source + ".db")));
      keep(
          source == Kind.OLD ? Kind.RESTORED_FROM_OLD : Kind.RESTORED_FROM_CURRENT, keysOf(source));
    }
    use(Kind.RESTORED_AND_USED, keysOf(Kind.OLD));
    cluster.members().forEach(MixedDirectoriesIT::empty);
    use(Kind.FORMED_AGAIN, List.of());
    cluster.members().forEach(MixedDirectoriesIT::empty);
    use(Kind.FOREIGN, List.of(), "--initial-cluster-token=other");
  }

  /// Runs the cluster on its directories, adds keys, and kills it.
  private void use(Kind kind, List<String> before, String... flags) {
    cluster.start(flags);
    List<String> added = IntStream.range(0, 3).mapToObj(i -> kind + "-" + i).toList();
    added.forEach(key -> cluster.succeed("put", key, "value"));
    save(kind + ".db");
    // A member records a commit with its next entry. Before that, a leader may overwrite the key.
    cluster.members().forEach(member -> cluster.succeedAt(member.endpoint(), "del", "none"));
    cluster.close();
    keep(kind, Stream.concat(before.stream(), added.stream()).toList());
  }

  private List<String> keysOf(Kind kind) {
    return Objects.requireNonNull(keys.get(kind));
  }

  private void keep(Kind kind, List<String> held) {
    keys.put(kind, held);
    for (int i = 0; i < 3; i++) {
      run("cp", "-a", cluster.member(i).dataDirectory().toString(), kept(kind, i));
    }
  }

  private void place(Kind kind, int number) {
    MemberProcess member = cluster.member(number);
    empty(member);
    if (kind != Kind.EMPTY) {
      String from =
          kind == Kind.NEIGHBOURS ? kept(Kind.CURRENT, (number + 1) % 3) : kept(kind, number);
      run("cp", "-a", from, member.dataDirectory().toString());
    }
  }

  private String kept(Kind kind, int number) {
    return directory.resolve(kind + "-" + number).toString();
  }

  private Path save(String name) {
    Path backup = directory.resolve(name);
    cluster.succeedAt(cluster.member(0).endpoint(), "get", "barrier");
    cluster.succeedAt(cluster.member(0).endpoint(), "snapshot", "save", backup.toString());
    return backup;
  }

  private void restore(MemberProcess member, Path backup) {
    empty(member);
    Backup.restore(member, Product.KVORUM, cluster.initialCluster(), backup);
  }

  private static void empty(MemberProcess member) {
    run("rm", "-rf", member.dataDirectory().toString());
  }

  private static void run(String... command) {
    Program.Result result = Program.command(command).run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  private void start(MemberProcess member, String... flags) {
    member.start(cluster.initialCluster(), "new", flags);
  }

  private static boolean saysWhy(MemberProcess member) {
    return REASONS.stream().anyMatch(member.program().errors()::contains);
  }

  private boolean isReady(MemberProcess member) {
    try {
      return Http.get(member.healthUrl() + "/readyz").status() == 200;
    } catch (IOException _) {
      return false;
    }
  }

  private String statuses() {
    return cluster.etcdctl("endpoint", "hashkv", "-w=json").output();
  }

  private static void await(String what, Callable<Boolean> condition) {
    Await.until(what, BOUND, condition);
  }
}
