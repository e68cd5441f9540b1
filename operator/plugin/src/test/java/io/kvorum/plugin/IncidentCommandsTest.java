package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `restore`, `recover` and `audit`, against an API server that gives set answers. No store runs.
@EnableKubernetesMockClient(https = false)
final class IncidentCommandsTest {

  private static final String OURS = "/apis/kvorum.io/v1beta1/namespaces/team/";
  private static final String CORE = "/api/v1/namespaces/team/";
  private static final String PODS = CORE + "pods?labelSelector=kvorum.io%2Fcluster%3Ddemo";
  private static final String RESTORE = "restore demo --time 2026-01-02T04:00:00+01:00";

  private static final String SCHEDULE =
      """
      {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreBackupSchedule", "metadata": {"name": "nightly"},
       "spec": {"clusterRef": {"name": "demo"}, "destination": {"volume": {"claimName": "near"}}},
       "status": {"clusterID": "c2", "oldestRevision": 5, "oldestTime": "2026-01-01T00:00:00Z",
         "lastBackup": {"revision": 7, "time": "2026-01-02T03:04:05Z", "timeline": "c2-1"},
         "conditions": [{"type": "Continuous", "status": "False", "reason": "Disabled", "message": ""}]}}
      """;

  private static final String OPERATION =
      """
      {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreOperation", "metadata": {"name": "op", "namespace": "team"},
       "status": {"phase": "%s", "conditions": [{"type": "Ready", "reason": "%s", "message": "%s"}]}}
      """;

  private static final String CLAIM =
      """
      {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "%s",
       "labels": {"kvorum.io/retired-from": "%s", "kvorum.io/survivor": "demo-1"}}}
      """;

  private static final String PUT =
      KeyHistoryTest.line(
          1,
          """
          "user":"root","client":"10.0.0.1:1","method":"etcdserverpb.KV/Put","result":"ok","revision":6,"keys":[{"op":"put","key":"/app/%c3%bc"}]\
          """);

  private static final String DELETE =
      KeyHistoryTest.line(
          30,
          """
          "user":"alice","client":"10.0.0.2:2","method":"etcdserverpb.KV/DeleteRange","result":"ok","revision":8,"keys":[{"op":"delete","key":"/app/","range_end":"/app0","deleted":1}]\
          """);

  private static final String TABLE =
      """
      TIME                   USER    CLIENT       REVISION   WHAT
      2026-01-02T03:04:01Z   root    10.0.0.1:1   6          put
      2026-01-02T03:04:30Z   alice   10.0.0.2:2   8          deleted with the prefix /app/ (1 key)
      """;

  private record Result(int code, String out, String err) {}

  @SuppressWarnings("NullAway.Init") // The extensions fill them in.
  private KubernetesMockServer server;

  @TempDir private Path home;
  @TempDir private Path directory;

  private final List<String> created = new CopyOnWriteArrayList<>();

  private volatile String schedule = SCHEDULE;
  private volatile String operation = OPERATION.formatted("Succeeded", "Succeeded", "done");

  @BeforeEach
  void prepare() throws IOException {
    Files.writeString(
        home.resolve("config"),
        """
        current-context: here
        clusters: [{name: here, cluster: {server: "%s"}}]
        contexts: [{name: here, context: {cluster: here, namespace: team}}]
        """
            .formatted(server.url("/")));
    server
        .expect()
        .get()
        .withPath(OURS + "storebackupschedules")
        .andReply(200, _ -> list(schedule))
        .always();
    answer(OURS + "storebackups/old", 200, backup("Succeeded"));
    answer(OURS + "storebackups/broken", 200, backup("Failed"));
    answer(CORE + "persistentvolumeclaims/demo-2", 200, CLAIM.formatted("demo-2", "demo"));
    answer(CORE + "persistentvolumeclaims/other-1", 200, CLAIM.formatted("other-1", "other"));
    answer(
        CORE + "persistentvolumeclaims?labelSelector=kvorum.io%2Fformer-cluster-id%3Dc2",
        200,
        list(CLAIM.formatted("demo-4", "demo")));
    server
        .expect()
        .get()
        .withPath(OURS + "storeoperations/op")
        .andReply(200, _ -> operation)
        .always();
    server
        .expect()
        .post()
        .withPath(OURS + "storeoperations?fieldValidation=Strict")
        .andReply(
            201,
            request -> {
              created.add(request.getUtf8Body().replace('"', '\''));
              return operation;
            })
        .always();
  }

  @Test
  void restore_savesTheAuditLines_thatAuditThenReads() throws IOException {
    auditedCluster();

    Result result = run(RESTORE + " --yes", null);

    assertThat(result.code()).as(result.err()).isZero();
    assertThat(created)
        .singleElement()
        .asString()
        .contains("'restore':{'confirmClusterID':'c2','at':{'time':'2026-01-02T03:00:00Z'}");
    Path file = files().getFirst();
    assertThat(result.out())
        .containsSubsequence(
            "team/demo (cluster ID c2) goes back to 2026-01-02T03:00:00Z, from the backups of StoreBackupSchedule nightly.",
            "They cannot be counted, because the store cannot be read",
            "Warning: You may lose more.",
            "kubectl kvorum audit KEY --file " + file.getFileName(),
            "Succeeded: done",
            "kubectl kvorum restore demo -n team --claim demo-4\n");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(Files.readString(file)).doesNotContain("not audit");
    assertThat(run("audit /app/ü --file " + file, null).out())
        .startsWith(TABLE + "Note: The members' logs reach back to 2026-01-02T03:04:20Z.");
  }

  @Test
  void savedFile_neverOverwritesAnother() throws IOException {
    Path first = Files.writeString(AuditFile.create(directory, "lines"), "kept");

    assertThat(AuditFile.create(directory, "lines")).hasFileName("lines-2.jsonl");
    assertThat(first).hasContent("kept");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''          |     | 1 | 0 | there is no terminal to ask on; add --yes
          ''          | ''  | 1 | 0 | nothing was restored
          ''          | no  | 1 | 0 | nothing was restored
          ''          | Y   | 0 | 1 | Restore team/demo? [y/N]
          ' --dry-run'| yes | 0 | 0 | The old volumes are kept
          """)
  void restore_changesNothing_withoutAYes(
      String flags, @Nullable String typed, int code, int changes, String said) throws IOException {
    auditedCluster();

    Result result = run(RESTORE + flags, typed);

    assertThat(result.out() + result.err()).contains("goes back to", said);
    assertThat(result.code()).isEqualTo(code);
    assertThat(created).hasSize(changes);
    assertThat(files()).hasSize(changes);
  }

  @Test
  void restore_asksAgain_ifAuditLinesWouldBeLost() throws IOException {
    cluster("Writes");
    answer(PODS, 200, list(pod("demo-4", "writes", "")));
    log("demo-4", "", 403, status("you may not read logs"));

    assertThat(run(RESTORE, "y\nn").out())
        .containsSubsequence("are not saved", "demo-4", "you may not read logs", "without those");
    assertThat(created).isEmpty();

    assertThat(run(RESTORE + " --yes -o json", null))
        .satisfies(result -> assertThat(result.out()).startsWith("{"))
        .satisfies(result -> assertThat(result.err()).contains("you may not read logs"));
    assertThat(created).hasSize(1);
    assertThat(files()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          --wait=false                      | revision 7 of 2026-01-02T03:04:05Z, from the newest backup | 'c2','at':{'revision':7}
          --revision 5                      | back to revision 5, from the backups        | 'at':{'revision':5}
          --revision 2 --from-cluster-id c1 | from the backups of cluster c1              | 'clusterID':'c1','at':{'revision':2}
          --backup old                      | StoreBackup old, which is of cluster c1     | 'backupRef':{'name':'old'}
          --claim demo-2                    | The volume with the latest data is demo-1   | 'claimName':'demo-2'
          """)
  void restore_takesEachSource(String flags, String shown, String sent) throws IOException {
    cluster("None");
    answer(PODS, 200, list(pod("demo-4", "", "")));

    assertThat(run("restore demo --yes " + flags, null).out())
        .contains(shown)
        .doesNotContain("audit");
    assertThat(created).singleElement().asString().contains(sent);
    assertThat(files()).isEmpty();
  }

  @Test
  void restore_withoutASource_namesTheNewestBackup_alsoOneThatWasMadeByHand() {
    cluster("None");
    answer(PODS, 200, list());
    String backup =
        """
        {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreBackup", "metadata": {"name": "b%3$d"},
         "spec": {"clusterRef": {"name": "demo"}, "destination": {"volume": {"claimName": "%1$s"}}},
         "status": {"phase": "Succeeded", "timeline": "%2$s", "revision": %3$d, "time": "2026-01-02T03:05:00Z"}}
        """;
    answer(
        OURS + "storebackups",
        200,
        list(
            backup.formatted("near", "c2-1", 9),
            backup.formatted("far", "c2-1", 10),
            backup.formatted("near", "c1-1", 11)));

    assertThat(run("restore demo --yes", null).out())
        .contains("goes back to revision 9 of 2026-01-02T03:05:00Z");
    assertThat(created).singleElement().asString().contains("'at':{'revision':9}");
  }

  /// The cluster may have begun empty, and its own last revision is not what its owner wants then.
  @Test
  void restore_withoutASource_leavesThePointToTheJob_ifTheBackupsHaveForked() {
    cluster("None");
    answer(PODS, 200, list());
    schedule =
        SCHEDULE.replace(
            "\"conditions\": [",
            "\"conditions\": [{\"type\": \"Ready\", \"reason\": \"Forked\"}, ");

    assertThat(run("restore demo --yes", null).out()).contains("--from-cluster-id");
    assertThat(created).singleElement().asString().doesNotContain("'at'");
  }

  @ParameterizedTest
  @CsvSource({
    "choose a timeline (spec.restore.clusterID), choose a timeline (--from-cluster-id)",
    "set spec.restore.accounts to Old, add --old-accounts",
    "the last one (spec.restore.at.revision: 7), the last one (--revision 7)"
  })
  void restore_thatFails_advisesItsFlags(String ofOperation, String shown) {
    cluster("None");
    operation = OPERATION.formatted("Failed", "RestoreFailed", ofOperation);

    Result result = run("restore demo --yes", null);

    assertThat(result.err()).isEqualTo("error: StoreOperation op failed: " + shown + "\n");
  }

  @Test
  void time_mayBeADurationAgo() {
    Instant before = Instant.now();

    assertThat(new RestoreCommand.Moment().convert("10m"))
        .isBetween(before.minusSeconds(601), Instant.now().minusSeconds(600));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --time 2025-12-31T23:59:59Z         | 1 | out of range: the oldest backup of StoreBackupSchedule nightly has revision 5
          --revision 4                        | 1 | add --from-cluster-id c1.
          --revision 0                        | 1 | revisions begin at 1
          --time 2999-01-01T00:00:00Z         | 1 | is in the future
          --time 2026-01-02T03:00:00          | 2 | neither a time with its zone
          --time 10                           | 2 | nor a duration
          --time 10m --revision 6             | 2 | mutually exclusive
          --backup none                       | 1 | there is no StoreBackup none
          --backup broken                     | 1 | has not succeeded
          --backup old --from-cluster-id c1   | 1 | leave it out
          --claim other-1                     | 1 | is no kept volume of this cluster
          """)
  void restore_rejectsAPoint_beforeItCreatesAnything(String flags, int code, String said)
      throws IOException {
    auditedCluster();

    Result result = run("restore demo --yes " + flags, null);

    assertThat(result.err()).contains(said).hasLineCount(1);
    assertThat(result.code()).isEqualTo(code);
    assertThat(created).isEmpty();
    assertThat(files()).isEmpty();
  }

  @Test
  void recover_savesWhatIsLeft_andNamesWhatIsNot() throws IOException {
    cluster("Writes");
    answer(PODS, 200, list(pod("demo-4", "writes", ""), pod("demo-5", "writes", "")));
    log("demo-4", "", 200, PUT + "\n");
    log("demo-5", "", 500, status("its node is gone"));

    Result result = run("recover demo --survivor demo-4 --confirm-cluster-id c2", null);

    assertThat(result.out()).containsSubsequence("are saved", "its node is gone", "op created");
    assertThat(run("audit /app/ü -f " + files().getFirst(), null).out())
        .contains("root", "Note: The lines of demo-5 are missing");
  }

  @Test
  void audit_readsAllMembers_andTheirPreviousContainers() {
    auditedCluster();

    assertThat(run("audit /app/%c3%bc demo --escaped", null).out())
        .startsWith(TABLE + "Note: The members' logs reach back to 2026-01-02T03:04:20Z.");
    assertThat(run("audit demo /app/a", null).err()).contains("the key comes first");
    assertThat(run("audit /app/ü demo -o json", null).out()).contains("\"user\" : \"alice\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          None           | ''             | The audit log is off
          Administration | administration | but no changes of keys
          Writes         | ''             | until they are restarted with spec.config.auditLevel: Writes: demo-4
          """)
  void audit_saysWhyThereIsNoLine(String inSpec, String inPod, String said) {
    cluster(inSpec);
    answer(PODS, 200, list(pod("demo-4", inPod, "")));
    log("demo-4", "", 200, "{\"ts\":\"2026-01-02T03:04:00Z\"}\n");

    assertThat(run("audit /app/a demo", null).out()).contains("No audit line names", said);
  }

  @Test
  void audit_readsShippedLines_withAPrefix() throws IOException {
    Path file = Files.writeString(home.resolve("log"), "demo-1 " + DELETE + "\nnoise\nx " + PUT);

    assertThat(run("audit /app/ü -f " + file, null).out())
        .startsWith(
            TABLE
                + "Note: The lines in log reach from 2026-01-02T03:04:01Z to 2026-01-02T03:04:30Z.");
    assertThat(run("audit /app/ü -f " + home.resolve("config"), null).err())
        .contains("has no audit line");
  }

  /// The put is in the log of a container that has ended.
  private void auditedCluster() {
    cluster("Writes");
    answer(
        PODS,
        200,
        list(pod("demo-4", "writes", "\"terminated\": {}"), pod("demo-5", "writes", "")));
    log("demo-4", "&previous=true", 200, PUT + "\n");
    log("demo-4", "", 200, "{\"ts\":\"2026-01-02T03:04:20Z\",\"msg\":\"not audit\"}\n");
    log("demo-5", "", 200, "{\"ts\":\"2026-01-02T03:04:00Z\"}\n" + DELETE + "\n");
  }

  private void cluster(String auditLevel) {
    answer(
        OURS + "storeclusters/demo",
        200,
        """
        {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreCluster", "metadata": {"name": "demo", "namespace": "team"},
         "spec": {"config": {"auditLevel": "%s"}, "tls": {"client": {"source": "None"}}},
         "status": {"clusterID": "c2", "failuresTolerated": 0, "members": [{"name": "demo-4"}],
           "restoredFrom": {"ancestors": ["c1", "c1-1/3/4/1000000009"]}}}
        """
            .formatted(auditLevel));
  }

  private static String backup(String phase) {
    return """
    {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreBackup", "metadata": {"name": "old"},
     "status": {"phase": "%s", "clusterID": "c1", "revision": 3}}
    """
        .formatted(phase);
  }

  private static String pod(String name, String level, String lastState) {
    return """
    {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "%s", "namespace": "team"},
     "spec": {"containers": [{"name": "store", "args": [%s]}]},
     "status": {"containerStatuses": [{"name": "store", "state": {"running": {}}, "lastState": {%s}}]}}
    """
        .formatted(name, level.isEmpty() ? "" : "\"--audit-level=" + level + "\"", lastState);
  }

  private void log(String pod, String query, int code, String text) {
    answer(CORE + "pods/%s/log?pretty=false&container=store%s".formatted(pod, query), code, text);
  }

  private void answer(String path, int code, String body) {
    server.expect().get().withPath(path).andReturn(code, body).always();
  }

  private static String list(String... items) {
    return "{\"items\": [" + String.join(",", items) + "]}";
  }

  private static String status(String message) {
    return "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"message\":\"%s\"}".formatted(message);
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  /// @param typed null without a terminal
  private Result run(String line, @Nullable String typed) {
    var words = new ArrayList<>(List.of(line.split(" ", -1)));
    words.add(1, "--kubeconfig=" + home.resolve("config"));
    var out = new StringWriter();
    var err = new StringWriter();
    var shell =
        new Shell(directory, typed == null ? null : new BufferedReader(new StringReader(typed)));
    int code = Main.run(words, new PrintWriter(out, true), new PrintWriter(err, true), shell);
    return new Result(code, out.toString(), err.toString());
  }
}
