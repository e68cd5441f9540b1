package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.http.RecordedRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The plugin's command line, against an API server that gives set answers.
@EnableKubernetesMockClient(https = false)
final class PluginMainTest {

  private static final String OURS = "/apis/kvorum.io/v1beta1/namespaces/team/";
  private static final String TWO = OURS + "storeclusters/two";
  private static final String CORE = "/api/v1/namespaces/team/";
  private static final String OF_DEMO = "?labelSelector=kvorum.io%2Fcluster%3Ddemo";

  private static final String DEMO =
      """
      {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreCluster",
       "metadata": {"name": "demo", "namespace": "team", "generation": 1, "annotations": {
         "kubectl.kubernetes.io/last-applied-configuration": "{\\"spec\\":{\\"version\\":\\"1\\",\\"paused\\":false}}"}},
       "spec": {"version": "1", "replicas": 1, "paused": false},
       "status": {"observedGeneration": 1, "health": "Healthy", "failuresTolerated": 0, "readyReplicas": 1, "votingReplicas": 1,
         "members": [{"name": "demo-1", "memberID": "a1", "role": "Leader", "healthy": true, "version": "1"}]}}
      """;

  private record Result(int code, String out, String err) {}

  @SuppressWarnings("NullAway.Init") // The extensions fill both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  @TempDir
  private Path directory;

  @BeforeEach
  void prepare() throws IOException {
    Files.writeString(
        directory.resolve("credential"),
        """
        {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "from-exec"}}
        """);
    Files.writeString(
        directory.resolve("config"),
        """
        current-context: here
        clusters:
          - {name: here, cluster: {server: "%s"}}
          - {name: off, cluster: {server: "http://127.0.0.1:1"}}
        contexts:
          - {name: here, context: {cluster: here, user: me, namespace: team}}
          - {name: away, context: {cluster: "off", user: me}}
        users:
          - name: me
            user: {exec: {apiVersion: client.authentication.k8s.io/v1, command: cat, args: ["%s"]}}
        """
            .formatted(server.url("/"), directory.resolve("credential")));
    answer(OURS + "storeclusters", 200, list(DEMO));
    answer(OURS + "storeclusters/demo", 200, DEMO);
    answer(OURS + "storeoperations", 403, status(403, "you may not list operations"));
    answer("/apis/kvorum.io/v1beta1/namespaces/closed/storeclusters", 403, status(403, "no entry"));
    answer("/apis/kvorum.io/v1beta1/namespaces/expired/storeclusters", 401, status(401, "who?"));
  }

  private void answer(String path, int code, String body) {
    server.expect().get().withPath(path).andReturn(code, body).always();
  }

  private static String list(String... items) {
    return "{\"items\": [" + String.join(",", items) + "]}";
  }

  private static String status(int code, String message) {
    return "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"code\":%d,\"message\":\"%s\"}"
        .formatted(code, message);
  }

  private Result run(String line) {
    var words = new ArrayList<>(List.of(line.split(" ", -1)));
    words.add(1, "--kubeconfig=" + directory.resolve("config"));
    var out = new StringWriter();
    var err = new StringWriter();
    var shell = new Shell(directory, null);
    int code = Main.run(words, new PrintWriter(out, true), new PrintWriter(err, true), shell);
    return new Result(code, out.toString(), err.toString());
  }

  @Test
  void client_givesABusyMachineTimeToConnect() {
    try (var api = new PluginClient()) {
      api.kubeconfig = directory.resolve("config");

      assertThat(api.client().getConfiguration().getConnectionTimeout()).isEqualTo(30_000);
      assertThat(api.client().getConfiguration().getRequestTimeout()).isEqualTo(30_000);
    }
  }

  @Test
  void status_usesNamespaceAndCredentialsOfTheKubeconfig() throws InterruptedException {
    assertThat(run("status").out())
        .startsWith(
            "team/demo is Healthy: 1 of 1 voters are healthy; the next failure would stop the store. Next: nothing");
    assertThat(server.getLastRequest().getHeader("Authorization")).isEqualTo("Bearer from-exec");
  }

  private static final String SCHEDULE =
      """
      {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreBackupSchedule", "metadata": {"name": "nightly", "namespace": "team"},
       "spec": {"clusterRef": {"name": "demo"}, "schedule": "0 2 * * *", "whenDeleted": "Delete", "destination": {"s3": {"bucket": "safe"}}},
       "status": {"lastBackup": {"revision": 7, "time": "2026-01-02T03:04:05Z"},
         "conditions": [{"type": "Ready", "status": "False", "reason": "AccessDenied", "message": "check Secret keys"}]}}
      """;

  @Test
  void status_hasALineForEachSchedule() {
    answer(OURS + "storebackupschedules", 200, list(SCHEDULE));

    assertThat(run("status").out())
        .contains(
            "StoreBackupSchedule nightly: saved revision 7 of 2026-01-02T03:04:05Z; not verified;"
                + " AccessDenied: check Secret keys\n");
  }

  @ParameterizedTest
  @CsvSource({"Succeeded, 0, Succeeded: its words", "Failed, 1, StoreBackup now failed: its words"})
  void backup_goesToTheSchedulesDestination_andTellsTheEnd(String phase, int code, String said) {
    String backup =
        """
        {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreBackup", "metadata": {"name": "now", "namespace": "team"},
         "status": {"phase": "%s", "conditions": [{"type": "Ready", "reason": "BackedUp", "message": "its words"}]}}
        """
            .formatted(phase);
    var sent = new AtomicReference<String>();
    answer(OURS + "storebackupschedules", 200, list(SCHEDULE));
    answer(OURS + "storebackups/now", 200, backup);
    server
        .expect()
        .post()
        .withPath(OURS + "storebackups?fieldValidation=Strict")
        .andReply(
            201,
            request -> {
              sent.set(request.getUtf8Body());
              return backup;
            })
        .once();

    Result result = run("backup demo");

    assertThat(result.code()).as(result.err()).isEqualTo(code);
    assertThat(result.out() + result.err()).contains(said);
    assertThat(sent.get()).contains("\"bucket\":\"safe\"").contains("\"whenDeleted\":\"Retain\"");
  }

  @Test
  void output_isForPeopleOrPrograms() {
    assertThat(run("members").out()).containsPattern("(?s)^MEMBER +ID .*\ndemo-1 +a1 +Leader");
    assertThat(run("members -o yaml").out()).contains("cluster: \"demo\"", "memberID: \"a1\"");
    assertThat(run("status demo -ojson").out()).contains("\"health\" : \"Healthy\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          status other             | 1 | there is no StoreCluster other in namespace team; found: demo
          status -n closed         | 1 | no entry
          status -n expired        | 1 | rejected your credentials
          status -n bare           | 1 | is missing the CRD storeclusters.kvorum.io; install the operator, or run kubectl apply
          status --context typo    | 1 | the kubeconfig has no context typo
          status --context away    | 1 | cannot reach the Kubernetes API at http://127.0.0.1:1
          status -o wide           | 2 | see kubectl kvorum status --help
          stats                    | 2 | see kubectl kvorum --help
          plan                     | 2 | --filename
          plan -f nowhere.yaml     | 1 | there is no file nowhere.yaml
          replace demo             | 1 | demo is not the name of a member
          replace demo-7           | 1 | has no member demo-7; its members are demo-1
          move-leader --timeout 5x | 2 | is not a duration
          recover --survivor demo-1 | 2 | --confirm-cluster-id
          suspend demo-1           | 1 | the cluster would have no quorum without demo-1
          suspend demo-7           | 1 | has no member demo-7
          preflight --accept UncheckedSource | 1 | is not a running standby
          resume demo-1            | 1 | demo-1 is not suspended
          """)
  void error_isOneLine(String line, int code, String words) {
    Result result = run(line);
    assertThat(result.err()).startsWith("error: ").contains(words).hasLineCount(1);
    assertThat(result.code()).isEqualTo(code);
  }

  @Test
  void rollout_isForTheGenerationThatWasRead() throws InterruptedException {
    answer(
        OURS + "storeclusters/edited",
        200,
        """
        {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreCluster", "metadata": {"name": "edited", "namespace": "team", "generation": 7}, "spec": {}}
        """);

    run("rollout edited --wait=false");

    assertThat(server.getLastRequest().getUtf8Body())
        .contains("\"type\":\"Rollout\"", "\"clusterGeneration\":7");
  }

  @Test
  void operationThatFails_failsTheCommand() throws InterruptedException {
    String operation =
        """
        {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreOperation", "metadata": {"name": "op", "namespace": "team"},
         "status": {"phase": "Failed", "conditions": [{"type": "Ready", "reason": "Paused", "message": "it is paused"}]}}
        """;
    server
        .expect()
        .post()
        .withPath(OURS + "storeoperations?fieldValidation=Strict")
        .andReturn(201, operation)
        .always();
    answer(OURS + "storeoperations/op", 200, operation);

    assertThat(run("replace demo-1"))
        .isEqualTo(
            new Result(
                1,
                "storeoperation.kvorum.io/op created\n",
                "error: StoreOperation op failed: it is paused\n"));
    run("move-leader --wait=false");
    assertThat(server.getLastRequest().getMethod()).isEqualTo("POST");
  }

  @Test
  void recover_withASurvivor_createsTheOperation() throws InterruptedException {
    server
        .expect()
        .post()
        .withPath(OURS + "storeoperations?fieldValidation=Strict")
        .andReturn(201, "{\"metadata\": {\"name\": \"op\"}}")
        .once();
    run("recover --survivor demo-1 --confirm-cluster-id a1 --bump-revision 0 --wait=false");
    assertThat(server.getLastRequest().getUtf8Body().replace('"', '\''))
        .contains(
            "'type':'RecoverQuorum'",
            "{'survivor':'demo-1','confirmClusterID':'a1','bumpRevision':0,'savePolicy':'IfConfigured'}");
  }

  @Test
  void resume_keepsTheOtherSuspensions() throws InterruptedException {
    answer(TWO, 200, two(5, "two-1, two-2", 1));
    server
        .expect()
        .patch()
        .withPath(TWO + "?fieldValidation=Strict")
        .andReturn(200, two(6, "two-2", 1))
        .once();
    assertThat(run("resume two-1").code()).isZero();
    assertThat(server.getLastRequest().getUtf8Body().replace('"', '\''))
        .isEqualTo("{'metadata':{'resourceVersion':'5'},'spec':{'suspendedMembers':['two-2']}}");
  }

  /// Between the plugin's read and its write, the operator writes the status three times. Then
  /// somebody else suspends two-3.
  @ParameterizedTest
  @CsvSource({"suspend two-2, 'two-1,two-2,two-3'", "resume two-1, two-3"})
  void suspensions_areEditedAgain_afterOtherWrites(String line, String suspended)
      throws InterruptedException {
    for (int version = 1; version <= 4; version++) {
      meetConflict(two(version, "two-1", 1));
    }
    answer(TWO, 200, two(5, "two-1,two-3", 1));
    server
        .expect()
        .patch()
        .withPath(TWO + "?fieldValidation=Strict")
        .andReturn(200, two(6, suspended, 1))
        .once();

    assertThat(run(line).err()).isEmpty();
    assertThat(server.getLastRequest().getUtf8Body().replace('"', '\''))
        .isEqualTo(
            "{'metadata':{'resourceVersion':'5'},'spec':{'suspendedMembers':['%s']}}",
            suspended.replace(",", "','"));
  }

  @Test
  void suspend_checksTheQuorumAgain_afterAnotherWrite() {
    meetConflict(two(1, "", 1));
    answer(TWO, 200, two(2, "", 0));

    assertThat(run("suspend two-2").err())
        .isEqualTo("error: the cluster would have no quorum without two-2\n");
  }

  @Test
  void resume_givesUp_ifTheClusterNeverStopsChanging() {
    answer(TWO, 200, two(1, "two-1", 1));
    server
        .expect()
        .patch()
        .withPath(TWO + "?fieldValidation=Strict")
        .andReturn(409, status(409, "modified"))
        .always();

    Result result = run("resume two-1");

    assertThat(result.code()).isOne();
    assertThat(result.err()).contains("StoreCluster two", "Its spec is unchanged");
  }

  private void meetConflict(String cluster) {
    server.expect().get().withPath(TWO).andReturn(200, cluster).once();
    server
        .expect()
        .patch()
        .withPath(TWO + "?fieldValidation=Strict")
        .andReturn(409, status(409, "modified"))
        .once();
  }

  private static String two(int version, String suspended, int failuresTolerated) {
    return """
    {"metadata": {"name": "two", "namespace": "team", "uid": "u", "resourceVersion": "%d"},
     "spec": {"version": "1", "replicas": 3, "suspendedMembers": [%s]},
     "status": {"failuresTolerated": %d, "readyReplicas": %d, "votingReplicas": 3, "members": [{"name": "two-2", "healthy": true}]}}
    """
        .formatted(
            version,
            suspended.replaceAll("two-\\d", "\"$0\""),
            failuresTolerated,
            failuresTolerated + 2);
  }

  @Test
  void plan_asksByADryRun_whatKubectlApplyWouldSend() throws IOException, InterruptedException {
    Path file =
        Files.writeString(
            directory.resolve("new.yaml"),
            "kind: Namespace\n---\nkind: StoreCluster\nmetadata: {name: demo}\nspec: {version: '2'}");
    server
        .expect()
        .patch()
        .withPath(OURS + "storeclusters/demo?fieldValidation=Strict&dryRun=All")
        .andReturn(422, status(422, "spec.version is not valid"))
        .once();

    Result result = run("plan -f " + file);

    RecordedRequest request = server.getLastRequest();
    assertThat(result.err()).isEqualTo("error: spec.version is not valid\n");
    // The file never had `replicas`, so a value from `kubectl scale` stays.
    assertThat(request.getUtf8Body()).contains("\"spec\":{\"version\":\"2\",\"paused\":null}");
  }

  @Test
  void logs_areMergedByTime_andAMissingOneIsTold() {
    answer(CORE + "pods" + OF_DEMO, 200, list(pod("demo-1"), pod("demo-2"), pod("demo-3")));
    log("demo-1", 100, 200, "{\"ts\":\"2026-01-01T00:00:02Z\"}\nmore\n");
    log(
        "demo-2",
        100,
        200,
        "{\"ts\":\"2026-01-01T00:00:01.5Z\"}\n{\"ts\":\"2026-01-01T00:00:03Z\"}\n");
    log("demo-3", 100, 500, status(500, "its node is gone"));

    assertThat(run("logs").out())
        .isEqualTo(
            """
            demo-2 {"ts":"2026-01-01T00:00:01.5Z"}
            demo-1 {"ts":"2026-01-01T00:00:02Z"}
            demo-1 more
            demo-2 {"ts":"2026-01-01T00:00:03Z"}
            cannot read the log of demo-3: its node is gone
            """);
  }

  @Test
  void report_hasWhatCanBeRead_withoutSecrets() throws IOException {
    answer(CORE + "pods" + OF_DEMO, 200, list(pod("demo-1")));
    log("demo-1", 10_000, 200, "it logs in with hush-hush\n");
    Path file = directory.resolve("report.zip");

    assertThat(run("report -f " + file).code()).isZero();

    try (var zip = new ZipFile(file.toFile())) {
      assertThat(read(zip, "pods.yaml")).contains("PASSWORD").doesNotContain("hush");
      assertThat(read(zip, "logs/demo-1/store.log")).isEqualTo("it logs in with REDACTED\n");
      assertThat(read(zip, "missing.txt")).contains("you may not list operations");
    }
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(run("report -f " + file).err()).contains("already exists");
  }

  private static String read(ZipFile zip, String name) throws IOException {
    return new String(
        zip.getInputStream(zip.getEntry(name)).readAllBytes(), StandardCharsets.UTF_8);
  }

  private static String pod(String name) {
    return """
    {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "%s", "namespace": "team"},
     "spec": {"containers": [{"name": "store", "env": [{"name": "PASSWORD", "value": "hush-hush"}]}]},
     "status": {"containerStatuses": [{"name": "store", "restartCount": 0}]}}
    """
        .formatted(name);
  }

  private void log(String pod, int lines, int code, String text) {
    answer(
        CORE + "pods/%s/log?pretty=false&container=store&tailLines=%d".formatted(pod, lines),
        code,
        text);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          re                 | replace recover resume restore report :4
          status d           | demo :4
          status --w         | --watch :4
          move-leader --to d | demo-1 :4
          replace -n team d  | demo-1 :4
          replace -n bare d  | :4
          plan -f n          | :0
          """)
  void completion_offersTheNextWords(String line, String words) {
    assertThat(run("__complete " + line).out().lines()).containsExactly(words.split(" ", -1));
  }
}
