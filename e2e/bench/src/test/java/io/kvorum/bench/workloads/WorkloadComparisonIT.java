package io.kvorum.bench.workloads;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.LibraryLogging;
import io.kvorum.testkit.Program;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("tools")
class WorkloadComparisonIT {

  @Test
  void twoEtcdsAnswerAlike(@TempDir Path directory) throws Exception {
    Program.needs("etcd");
    LibraryLogging.quiet();
    String reads = Step.reads().stream().map(Workload::word).collect(Collectors.joining(","));
    var workload =
        Workload.parse(
            "grant,watch,put,link,update,replay-keys,"
                + reads
                + ",renew,time-to-live,revoke keys=9 value=50 batch=2 clients=3 leases=2 mbits=100 previous");
    var etcd = SystemUnderTest.parse("etcd");
    var settings = new WorkloadComparison.Settings(0, 0, 1, directory);
    var json = new StringWriter();

    Ranking ranking =
        new WorkloadComparison(List.of(etcd, etcd), settings, json).run(List.of(workload));

    assertThat(json.toString()).hasLineCount(1).doesNotContain("failure").contains("\"clean\"");
    assertThat(ranking.lastSystemServedAll()).isTrue();
    assertThat(directory).isEmptyDirectory();
  }
}
