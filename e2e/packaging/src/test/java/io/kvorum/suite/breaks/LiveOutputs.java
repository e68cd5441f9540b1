package io.kvorum.suite.breaks;

import static io.kvorum.suite.breaks.BuiltPrograms.BOUND;

import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Facts;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.LocalMember;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.MetricShape;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// What a version shows only while it runs: the outputs of its ctl, and the metrics of its member
/// and its gRPC proxy.
///
/// @param failures the errors of the commands that have failed
record LiveOutputs(Facts facts, List<String> failures) {

  private static final Path SCRIPT =
      ProjectRoot.find().resolve("e2e/packaging/src/test/resources/breaks/ctl.txt");
  private static final long LEASE = 0x2a;

  private record Call(String format, String line) {}

  static LiveOutputs of(BuiltPrograms programs) throws IOException, URISyntaxException {
    var outputs = new LiveOutputs(new Facts(), new ArrayList<>());
    String proxyAddress = Loopback.next(LocalMember.CLIENT_PORT) + ":" + LocalMember.CLIENT_PORT;
    try (var cluster = MemberCluster.plain(Product.KVORUM, programs.directory(), 1, false)) {
      MemberProcess member = cluster.member(0);
      member.start(
          programs
              .release()
              .kvorum(
                  "node",
                  "--metrics=extensive",
                  "--max-learners=9",
                  "--strict-reconfig-check=false")
              .with(
                  member
                      .flags("--", true, cluster.initialCluster(), "new")
                      .toArray(String[]::new)));
      member.awaitHealthy();
      try (Program proxy =
          programs
              .release()
              .kvorum(
                  "grpc-proxy",
                  "start",
                  "--endpoints=" + member.endpoint(),
                  "--listen-addr=" + proxyAddress)
              .start()) {
        outputs.runScript(programs, member);
        outputs.scrape("the member's metrics", member.clientUrl() + "/metrics");
        Http.awaitOk(proxy, "http://" + proxyAddress + "/proxy/health", BOUND);
        outputs.scrape("the proxy's metrics", "http://" + proxyAddress + "/proxy/metrics");
      }
    }
    return outputs;
  }

  private void runScript(BuiltPrograms programs, MemberProcess member)
      throws IOException, URISyntaxException {
    try (var client = new StoreClient(member.endpoint())) {
      var _ =
          LeaseGrpc.newBlockingStub(client.channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3_600).build());
    }
    List<Call> calls = calls();
    List<BuiltPrograms.Outcome> outcomes =
        programs.run(
            "ctl",
            calls.stream()
                .map(call ->
                    "ETCDCTL_ENDPOINTS=%s %s -w %s"
                        .formatted(member.endpoint(), call.line(), call.format()))
                .toList());
    for (int at = 0; at < calls.size(); at++) {
      Call call = calls.get(at);
      BuiltPrograms.Outcome outcome = outcomes.get(at);
      if (outcome.succeeded()) {
        Outputs.add(facts, call.format(), "ctl " + Outputs.command(call.line()), outcome.text());
      } else {
        failures.add(call + ": " + outcome.text());
      }
    }
  }

  private static List<Call> calls() throws IOException {
    var calls = new ArrayList<Call>();
    for (String line :
        Files.readAllLines(SCRIPT).stream().filter(each -> !each.startsWith("#")).toList()) {
      String[] columns = line.split(" +\\| ", 2);
      for (String format : columns[0].split(" ", -1)) {
        String peer =
            "http://" + Loopback.next(LocalMember.PEER_PORT) + ":" + LocalMember.PEER_PORT;
        calls.add(new Call(format, columns[1].replace("$FORMAT", format).replace("$PEER", peer)));
      }
    }
    return calls;
  }

  /// The JVM's metrics are its own, and depend on what it has done so far.
  private void scrape(String place, String url) throws IOException {
    Map<String, MetricShape> metrics = MetricShape.inScrape(Http.get(url).body());
    metrics.keySet().removeIf(name -> name.startsWith("jvm_"));
    addMetrics(facts, place, metrics);
  }

  /// A new label is a break too, because it splits the series that a query expects.
  static void addMetrics(Facts facts, String place, Map<String, MetricShape> metrics) {
    metrics.forEach(
        (name, shape) -> facts.add("a " + shape.type() + " by " + shape.labels(), place, name));
  }
}
