package io.kvorum.node.server.listener;

import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.server.http.metrics.HealthCounts;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.server.status.LocalStatus.Probe;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// `/health`: checks for a stall, then for alarms, then for a leader, then reads as a client would.
final class HealthEndpoint {

  private final LocalStatus status;
  private final HealthCounts counts;

  HealthEndpoint(LocalStatus status, HealthCounts counts) {
    this.status = status;
    this.counts = counts;
  }

  CompletableFuture<HttpAnswer> answer(HttpCall call) {
    List<String> excluded = call.parameters("exclude");
    boolean serializable = call.parameter("serializable").equals("true");
    Optional<String> stall = status.healthState().stall();
    if (!serializable && stall.isPresent()) {
      return MemberHttpHandler.done(unhealthy(Probe.Unhealthy.stalled(stall.get()).reason()));
    }
    LocalStatus.Summary summary = status.currentStatus();
    for (LocalStatus.AlarmRaised alarm : summary.alarmsInEffect()) {
      if (!excluded.contains(alarm.kind().name())) {
        return MemberHttpHandler.done(unhealthy("ALARM " + alarm.kind().name()));
      }
    }
    if (!serializable && summary.leaderId() == 0) {
      return MemberHttpHandler.done(unhealthy("RAFT NO LEADER"));
    }
    if (!serializable && summary.learner()) {
      return MemberHttpHandler.done(
          unhealthy("RANGE ERROR:etcdserver: rpc not supported for learner"));
    }
    if (!serializable && status.healthState().step() == HealthState.Step.DRAIN) {
      return MemberHttpHandler.done(unhealthy("RANGE ERROR:" + ApiError.DEGRADED.text()));
    }
    return status
        .probe(!serializable)
        .handle((probe, failure) ->
            failure != null
                ? unhealthy("RANGE ERROR:" + failure.getMessage())
                : switch (probe) {
                  case Probe.Healthy() -> healthy();
                  case Probe.Unhealthy(String reason) -> unhealthy("RANGE ERROR:" + reason);
                });
  }

  private HttpAnswer healthy() {
    counts.health(true);
    return HttpAnswer.ok(HttpAnswer.TEXT, body(true, ""));
  }

  private HttpAnswer unhealthy(String reason) {
    counts.health(false);
    return HttpAnswer.of(503, HttpAnswer.TEXT, body(false, reason));
  }

  private static String body(boolean isHealthy, String reason) {
    return JsonObjects.write(json -> {
      json.writeStringField("health", Boolean.toString(isHealthy));
      json.writeStringField("reason", reason);
    });
  }
}
