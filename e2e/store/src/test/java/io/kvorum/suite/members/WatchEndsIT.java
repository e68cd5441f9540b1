package io.kvorum.suite.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Whyever a watch or a waiting call ends, etcd's Go client sees an error or resumes without a gap.
@Timeout(600)
@Tag("store")
@SuppressWarnings("NullAway.Init")
final class WatchEndsIT {
  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final String COMPACTED = "required revision has been compacted";
  private static final String DENIED = "permission denied";
  private static final List<String> WAITING_CALLS =
      List.of("recipe", "lock", "campaign", "observe");

  /// Values of 1 MiB that together exceed the member's memory for clients.
  private static final int WIDE_KEYS = 26;

  @TempDir private Path directory;
  private final List<Program> clients = new ArrayList<>();
  private MemberCluster cluster;
  private String endpoint;

  /// The cases by the names of their reasons, in the order in which they run on one member.
  private Map<String, Runnable> cases() {
    var cases = new LinkedHashMap<String, Runnable>();
    cases.put("EMPTY_RANGE", () -> endsAlone("range is empty", "b end=a"));
    cases.put("NEGATIVE_REVISION", () -> endsAlone(COMPACTED, "b from=-1"));
    cases.put("DUPLICATE_ID", () -> endsAlone("duplicate watch ID", "twin", "twin"));
    cases.put("OVERSIZED TOO_SLOW", this::oversizedRevision);
    cases.put("COMPACTED", this::compaction);
    cases.put("NO_MEMORY", this::tooManyWatchers);
    cases.put("STOPPED", this::restart);
    cases.put("LOGIN_ENDED LOST", this::loginEnds);
    cases.put("DENIED PERMISSION_LOST ALL_PERMISSIONS_LOST", this::permissionEnds);
    cases.put("NO_LEADER", this::noLeader);
    return cases;
  }

  @Test
  void everyReason_hasACase() throws IOException {
    var reasons = new ArrayList<String>();
    reasons.addAll(namesIn("server", "api/watch/CancelReason", "(?m)^  ([A-Z_]+)\\("));
    reasons.addAll(namesIn("server", "api/OpenStreams", "ApiError\\.([A-Z_]+)"));
    reasons.addAll(namesIn("proxy", "grpc/SharedWatches", "Status ([A-Z_]+) ="));
    reasons.addAll(namesIn("proxy", "grpc/ClientWatchStream", "Status ([A-Z_]+) ="));
    assertThat(String.join(" ", cases().keySet()).split(" ")).hasSameElementsAs(reasons);
  }

  private static List<String> namesIn(String module, String file, String pattern)
      throws IOException {
    String path = "node/%s/src/main/java/io/kvorum/node/%s/%s.java".formatted(module, module, file);
    String source = Files.readString(ProjectRoot.find().resolve(path));
    return Pattern.compile(pattern).matcher(source).results().map(found -> found.group(1)).toList();
  }

  @Test
  void onAMember() {
    startCluster();
    endpoint = cluster.endpoints();
    runCases();
  }

  @Test
  void throughTheProxy() {
    startCluster();
    try (var proxy = new ProxyProcess(directory).start(cluster.endpoints())) {
      endpoint = proxy.endpoint();
      runCases();
    }
  }

  @Test
  void ourOwnClient_logsInAgain() {
    startCluster();
    ctl("user add root:pw", "user grant-role root root", "put held/first 1");
    Program watch = ourCtl("watch a");
    Program lock = ourCtl("lock held");
    ourCtl("make-mirror --prefix=b --dest-prefix=a --dest-user=root:pw " + cluster.endpoints());
    awaitWatchers(3);
    ctl("auth enable");
    cluster.identify("root", "--user=root:pw");
    ctl("put b mirrored", "del held/first");
    watch.awaitLine("mirrored", BOUND);
    lock.awaitLine("held/", BOUND);

    Program renewer =
        ourCtl("lease keep-alive " + cluster.succeed("lease", "grant", "15").split(" ", -1)[1]);
    renewer.awaitLine("keepalived", BOUND);
    setPassword("root", "pw");
    Await.until("two more renewals", BOUND, () -> lines(renewer, "lease").size() > 2);
  }

  private Program ourCtl(String command) {
    Program.Launch launch =
        Program.kvorum("ctl", "--endpoints=" + cluster.endpoints(), "--user=root:pw");
    clients.add(launch.with(command.split(" ")).start());
    return clients.getLast();
  }

  private void startCluster() {
    cluster = MemberCluster.plain(Product.KVORUM, directory, 1, false);
    startMember();
  }

  private void startMember() {
    MemberProcess member = cluster.member(0);
    member.start(
        member
            .launch()
            .environment("KVORUM_JAVA_OPTS", "-Xmx96m -XX:TieredStopAtLevel=1")
            .with(member.flags("--", true, cluster.initialCluster(), "new").toArray(String[]::new))
            .with("--bcrypt-cost=4", "--heartbeat-interval=20", "--election-timeout=200"));
    member.awaitHealthy();
  }

  private void runCases() {
    for (Runnable each : cases().values()) {
      each.run();
      closeClients();
    }
    cluster.assertNoCrash();
  }

  private void closeClients() {
    clients.forEach(Program::close);
    clients.clear();
    awaitWatchers(0);
  }

  @AfterEach
  void stop() {
    clients.forEach(Program::close);
    if (cluster != null) {
      cluster.close();
    }
  }

  // ---- The cases

  /// One of the watches ends with the error, and another on their stream goes on.
  private void endsAlone(String error, String... watches) {
    Program client = watching("", "a");
    for (String watch : watches) {
      start(client, "watch " + watch);
    }
    awaitEnd(client, "", error);
    assertGoesOn(client, 1);
  }

  /// Two watches take fragments on one stream, while their client is too slow for a proxy. The Go
  /// client resumes without an error, so `SharedWatchesTest` checks the status.
  private void oversizedRevision() {
    try (var store = new StoreClient(cluster.endpoints(), BOUND)) {
      for (int i = 0; i < WIDE_KEYS; i++) {
        store.put("w" + i, "v".repeat(1 << 20));
      }
    }
    ctl("put z later");
    Program whole = watching("", "a", "w end=x");
    Program inParts = watching("", "u end=x fragment", "v end=x fragment");
    inParts.signal("STOP");
    ctl("del w x");
    awaitEnd(whole, "w", COMPACTED);
    inParts.signal("CONT");
    ctl("put w last");
    for (String key : List.of("u", "v")) {
      inParts.awaitLine(key + " PUT w=last", BOUND);
      assertThat(lines(inParts, key + " DELETE")).hasSize(WIDE_KEYS).doesNotHaveDuplicates();
    }
    assertGoesOn(whole, 1);
  }

  private void compaction() {
    ctl("compact 3");
    endsAlone(COMPACTED, "b from=2");
  }

  private void tooManyWatchers() {
    endsAlone(
        "too many watchers",
        IntStream.range(0, 16).mapToObj(i -> i + " padding=1000000").toArray(String[]::new));
  }

  private void restart() {
    Program client = watching("", "a");
    client.signal("STOP");
    cluster.member(0).program().terminate();
    cluster.member(0).program().awaitExit(BOUND);
    startMember();
    ctl("put a meanwhile");
    client.signal("CONT");
    client.awaitLine("a PUT a=meanwhile", BOUND);
    assertGoesOn(client, 3);
  }

  private void loginEnds() {
    ctl(
        "user add root:pw",
        "user grant-role root root",
        "role add all",
        "role grant-permission all readwrite a z");
    for (String user : List.of("alice", "bob", "carol")) {
      ctl("user add " + user + ":pw", "user grant-role " + user + " all");
    }
    Program alice = waiting("alice");
    Program nobody = watching("", "a");
    ctl("auth enable");
    cluster.identify("root", "--user=root:pw");
    assertGoesOn(alice, 2);
    assertEndsUnserved(nobody, "user name is empty");
    awaitEnd(alice, "observe", "user name is empty");
    // The client logs in, and repeats the other calls.
    for (String call : List.of("recipe", "lock", "campaign")) {
      ctl("del " + call + "-alice/first");
      awaitEnd(alice, call, "<nil>");
    }
    closeClients();
    ctl("del a z");

    alice = waiting("alice");
    setPassword("alice", "pw");
    ctl("user revoke-role alice all", "put a meanwhile", "user grant-role alice all");
    alice.awaitLine("a PUT a=meanwhile", BOUND);
    for (String call : WAITING_CALLS) {
      ctl("del " + call + "-alice/first", "put " + call + "-alice/last 1");
      awaitEnd(alice, call, "<nil>");
    }
    assertGoesOn(alice, 1);

    Program bob = waiting("bob");
    Program carol = watching("carol", "a");
    setPassword("bob", "other");
    ctl("user delete carol", "put a secret");
    assertEndsUnserved(bob, "authentication failed");
    assertEndsUnserved(carol, "authentication failed");
    WAITING_CALLS.forEach(call -> awaitEnd(bob, call, "auth"));
  }

  private void permissionEnds() {
    ctl("user add dave:pw", "user grant-role dave all");
    ctl("role add one", "role grant-permission one read a", "user grant-role alice one");
    Program dave = waiting("dave");
    Program alice = watching("alice", "a", "b");
    ctl("role delete all", "put a secret", "put b secret");
    assertEndsUnserved(dave, DENIED);
    WAITING_CALLS.forEach(call -> awaitEnd(dave, call, DENIED));
    awaitEnd(alice, "b", COMPACTED);
    assertThat(lines(alice, "b PUT")).isEmpty();

    start(alice, "watch c");
    awaitEnd(alice, "c", DENIED);
    assertGoesOn(alice, 1);
  }

  private void noLeader() {
    Program client = watching("root", "a leader");
    ctl("member add absent --peer-urls=http://127.0.0.1:1");
    awaitEnd(client, "a", "no leader");
  }

  // ---- Steps

  private Program watching(String user, String... watches) {
    Program client = Program.command("goclient", "watches", endpoint, user, "pw").start();
    clients.add(client);
    for (String watch : watches) {
      start(client, "watch " + watch);
      client.awaitLine(watch.charAt(0) + " created", BOUND);
    }
    return client;
  }

  /// Returns the only client. It watches `a`, and waits in each kind of call.
  private Program waiting(String user) {
    closeClients();
    WAITING_CALLS.forEach(call -> ctl("put " + call + "-" + user + "/first 1"));
    Program client = watching(user, "a");
    WAITING_CALLS.forEach(call -> start(client, call + " " + call + "-" + user));
    awaitWatchers(1 + WAITING_CALLS.size());
    return client;
  }

  private void awaitWatchers(int count) {
    var metrics = URI.create(cluster.member(0).clientUrl() + "/metrics");
    Await.until(
        count + " watchers",
        BOUND,
        () -> {
          try (var page = metrics.toURL().openStream()) {
            return new String(page.readAllBytes(), UTF_8)
                .lines()
                .anyMatch(
                    line -> line.matches("etcd_debugging_mvcc_watcher_total " + count + "(\\.0)?"));
          }
        });
  }

  private static void start(Program client, String call) {
    client.write((call + "\n").getBytes(UTF_8));
  }

  private void ctl(String... commands) {
    for (String command : commands) {
      cluster.succeed(command.split(" "));
    }
  }

  private void setPassword(String user, String password) {
    assertThat(
            cluster.feed(password + "\n", "user", "passwd", user, "--interactive=false").exitCode())
        .isZero();
  }

  private void assertGoesOn(Program client, int maxStreams) {
    ctl("put a " + client.pid());
    client.awaitLine("a PUT a=" + client.pid(), BOUND);
    assertThat(lines(client, "stream opened")).hasSizeBetween(1, maxStreams);
  }

  private static void assertEndsUnserved(Program client, String error) {
    awaitEnd(client, "a", error);
    assertThat(lines(client, "a PUT")).isEmpty();
    assertThat(lines(client, "stream opened")).hasSizeBetween(1, 2);
  }

  private static void awaitEnd(Program client, String key, String error) {
    client.awaitLine(
        "the end of " + key, line -> line.startsWith(key) && line.contains(" ended: "), BOUND);
    assertThat(lines(client, key)).anyMatch(line -> line.contains(error));
  }

  private static List<String> lines(Program client, String start) {
    return client.output().lines().filter(line -> line.startsWith(start)).toList();
  }
}
