package io.kvorum.node.ctl.v2;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// `cluster-health` of API v2.
final class V2HealthCommand {

  private static final long PAUSE_SECONDS = 10;

  private static final ExitStatus UNHEALTHY = ExitStatus.INTERRUPTED;

  static final V2Subcommand CLUSTER_HEALTH =
      V2Subcommand.of(
          "cluster-health",
          "check the health of each member",
          V2HealthCommand::run,
          FlagSpec.toggle("forever", "repeat every 10 seconds until Ctrl-C").withLetter('f'));

  private V2HealthCommand() {}

  private static void run(V2Invocation invocation) throws ClientFailure, IOException {
    ConsoleOutput output = invocation.console().output();
    boolean forever = invocation.flags().on("forever");
    do {
      try (var client = V2Client.unsynchronized(invocation.settings(), invocation.console())) {
        boolean healthy = check(client, output);
        if (!forever && !healthy) {
          throw ClientFailure.of(UNHEALTHY, "");
        }
      }
      if (forever) {
        output.text("\nnext check after 10 second...\n\n");
        output.flush();
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(PAUSE_SECONDS));
      }
    } while (forever);
  }

  private static boolean check(V2Client client, ConsoleOutput output)
      throws ClientFailure, ConsoleOutput.Closed {
    List<V2Member> members;
    try {
      members = client.members();
    } catch (ClientFailure e) {
      output.line("cluster may be unhealthy: failed to list members");
      throw ClientFailure.of(ExitStatus.BAD_FEATURE, e.text());
    }
    int healthy = 0;
    for (V2Member member : members) {
      healthy += isHealthy(member, client, output) ? 1 : 0;
    }
    boolean all = healthy == members.size();
    output.line("cluster is " + (all ? "healthy" : healthy == 0 ? "unavailable" : "degraded"));
    return all;
  }

  private static boolean isHealthy(V2Member member, V2Client client, ConsoleOutput output)
      throws ClientFailure, ConsoleOutput.Closed {
    if (member.clientUrls().isEmpty()) {
      output.line("member " + member.id() + " is unreachable: no available published client urls");
      return false;
    }
    for (String url : member.clientUrls()) {
      try {
        boolean healthy = reportsHealthy(client.health(url).body());
        output.line(
            "member %s is %s: got %s result from %s"
                .formatted(
                    member.id(),
                    healthy ? "healthy" : "unhealthy",
                    healthy ? "healthy" : "unhealthy",
                    url));
        return healthy;
      } catch (IOException | IllegalArgumentException e) {
        output.line(
            "failed to check the health of member %s on %s: %s"
                .formatted(member.id(), url, e.getMessage()));
      } catch (InterruptedException e) {
        throw ClientFailure.interrupted();
      }
    }
    output.line(
        "member %s is unreachable: [%s] are all unreachable"
            .formatted(member.id(), String.join(" ", member.clientUrls())));
    return false;
  }

  /// Accepts `{"health":"true"}`, and `{"health":true}` of old etcd releases.
  private static boolean reportsHealthy(String body) {
    return JsonTrees.parseObject(body).path("health").asText().equals("true");
  }
}
