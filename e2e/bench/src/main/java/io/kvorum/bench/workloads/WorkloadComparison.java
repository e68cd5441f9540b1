package io.kvorum.bench.workloads;

import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.Progress;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs each workload on every system in turn, and reports it at once.
public final class WorkloadComparison {

  /// What applies to all systems. A `memoryBytes` of 0 is no limit.
  public record Settings(long memoryBytes, int warmUpWorkloads, int attempts, Path directory) {}

  private final List<SystemUnderTest> systems;
  private final Settings settings;
  private final Writer json;
  private final Ranking ranking;

  public WorkloadComparison(List<SystemUnderTest> systems, Settings settings, Writer json) {
    this.systems = systems;
    this.settings = settings;
    this.json = json;
    ranking = new Ranking(systems.stream().map(SystemUnderTest::name).toList());
  }

  /// Workloads that need raised limits come last, on members of their own. So the others meet the
  /// default flags.
  public Ranking run(List<Workload> workloads) throws IOException {
    systems.forEach(system -> Progress.say(system.name() + " is " + system.version()));
    for (boolean raised : List.of(false, true)) {
      var members = new ArrayList<WarmMember>();
      try {
        for (Workload workload :
            workloads.stream().filter(each -> each.needsRaisedLimits() == raised).toList()) {
          if (members.isEmpty()) {
            systems.forEach(system -> members.add(new WarmMember(system, settings, raised)));
          }
          report(measure(workload, members), workloads.size());
        }
      } finally {
        members.forEach(WarmMember::close);
      }
    }
    return ranking;
  }

  private Ranking.Row measure(Workload workload, List<WarmMember> members) {
    // The warm-up also compiles this client, which the first system would pay for otherwise.
    members.forEach(WarmMember::start);
    var row = new Ranking.Row(workload, members.stream().map(each -> each.run(workload)).toList());
    for (int attempt = 1; attempt < settings.attempts && row.deservesAnotherAttempt(); attempt++) {
      var outcomes = new ArrayList<Outcome>();
      for (int i = 0; i < members.size(); i++) {
        outcomes.add(row.outcomes().get(i).and(members.get(i).run(workload)));
      }
      row = new Ranking.Row(workload, outcomes);
    }
    return row;
  }

  private void report(Ranking.Row row, int total) throws IOException {
    Progress.say(
        "%d/%d  %s: %s"
            .formatted(ranking.add(row), total, row.workload().name(), ranking.describe(row)));
    json.append(ranking.json(row).toString()).append('\n').flush();
  }
}
