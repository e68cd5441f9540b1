package io.kvorum.node.server.listener;

import io.kvorum.node.server.http.metrics.HealthCounts;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.server.status.LocalStatus.AlarmRaised;
import io.kvorum.node.server.status.LocalStatus.Probe;
import io.kvorum.node.standby.Phases;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// `/livez` and `/readyz`, and their individual checks. `/livez` tells whether the process can read
/// its store, `/readyz` whether it should get client traffic.
final class HealthChecks {

  private final LocalStatus status;
  private final HealthCounts counts;

  /// Whether the metrics last showed a warm-up. Its check ends with it, and must not stay failed.
  private final AtomicBoolean showsWarmUp = new AtomicBoolean();

  HealthChecks(LocalStatus status, HealthCounts counts) {
    this.status = status;
    this.counts = counts;
  }

  /// The checks, with their names in URLs.
  private enum Check {
    DATA_CORRUPTION("data_corruption"),
    SERIALIZABLE_READ("serializable_read"),
    LINEARIZABLE_READ("linearizable_read"),
    NON_LEARNER("non_learner"),
    WARMED_UP("warmed_up");

    private final String text;

    Check(String text) {
      this.text = text;
    }
  }

  /// The result of a check. An empty failure means that it passed.
  private record Result(Check check, String failure) {}

  CompletableFuture<HttpAnswer> answer(HttpCall call) {
    String[] words = call.path().substring(1).split("/", 2);
    String type = words[0];
    boolean isWarm = status.counters().warmingUp.sum() == 0;
    if (type.equals("readyz") && showsWarmUp.getAndSet(!isWarm) && isWarm) {
      counts.check(type, Check.WARMED_UP.text, true);
    }
    List<Check> all =
        type.equals("livez")
            ? List.of(Check.SERIALIZABLE_READ)
            : Stream.of(Check.values())
                .filter(check -> check != Check.WARMED_UP || !isWarm)
                .toList();
    List<Check> wanted;
    if (words.length == 1) {
      List<String> excluded = call.parameters("exclude");
      wanted = all.stream().filter(check -> !excluded.contains(check.text)).toList();
    } else {
      wanted = all.stream().filter(check -> check.text.equals(words[1])).toList();
      if (wanted.isEmpty()) {
        return MemberHttpHandler.done(HttpAnswer.notFound());
      }
    }
    boolean verbose = call.query().containsKey("verbose");
    return run(wanted).thenApply(results -> render(type, results, verbose));
  }

  private CompletableFuture<List<Result>> run(List<Check> wanted) {
    List<CompletableFuture<Result>> running = wanted.stream().map(this::run).toList();
    return CompletableFuture.allOf(running.toArray(CompletableFuture[]::new))
        .thenApply(_ -> running.stream().map(CompletableFuture::join).toList());
  }

  private CompletableFuture<Result> run(Check check) {
    return switch (check) {
      case DATA_CORRUPTION -> done(check, corruption());
      case NON_LEARNER ->
          done(check, status.currentStatus().learner() ? "not supported for learner" : "");
      // A leader may be the only member that can take clients.
      case WARMED_UP ->
          done(check, status.currentStatus().leader() ? "" : "its code is being compiled");
      case SERIALIZABLE_READ -> read(check, status.probe(false));
      case LINEARIZABLE_READ -> read(check, status.probeReadiness());
    };
  }

  /// A fenced member stays ready: it serves reads, renews leases, and can be recovered.
  private String corruption() {
    return status.currentStatus().alarmsInEffect().stream()
            .filter(alarm -> !Phases.isFence(alarm.memberId()))
            .anyMatch(alarm -> alarm.kind() == AlarmRaised.Kind.CORRUPT)
        ? "alarm activated: CORRUPT"
        : "";
  }

  private static CompletableFuture<Result> read(Check check, CompletableFuture<Probe> read) {
    return read.handle((probe, failure) ->
        new Result(
            check,
            failure != null
                ? String.valueOf(failure.getMessage())
                : switch (probe) {
                  case Probe.Healthy() -> "";
                  case Probe.Unhealthy(String reason) -> reason;
                }));
  }

  private static CompletableFuture<Result> done(Check check, String failure) {
    return CompletableFuture.completedFuture(new Result(check, failure));
  }

  private HttpAnswer render(String type, List<Result> results, boolean verbose) {
    var lines = new ArrayList<String>();
    boolean passed = true;
    for (Result result : results) {
      boolean ok = result.failure().isEmpty();
      passed &= ok;
      counts.check(type, result.check().text, ok);
      lines.add(
          ok
              ? "[+]" + result.check().text + " ok\n"
              : "[-]" + result.check().text + " failed: " + result.failure() + "\n");
    }
    String details = String.join("", lines);
    return passed
        ? HttpAnswer.text(200, verbose ? details + "ok\n" : "ok\n")
        : HttpAnswer.text(503, details + "\n");
  }
}
