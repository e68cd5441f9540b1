package io.kvorum.node.ctl;

import io.kvorum.node.cli.format.OutputFormat;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Layouts of etcdctl 3.6, with fixed values.
final class OutputFormatTest {

  @Test
  void layouts_areThoseOfEtcdctl36() throws Exception {
    var header =
        ResponseHeader.newBuilder().setClusterId(10).setMemberId(11).setRevision(12).setRaftTerm(2);
    var status =
        StatusResponse.newBuilder()
            .setHeader(header)
            .setVersion("3.6.11")
            .setStorageVersion("3.6.0")
            .setDbSize(20_480)
            .setDbSizeInUse(16_384)
            .setDbSizeQuota(1L << 31)
            .setLeader(11)
            .setRaftTerm(2)
            .setRaftIndex(31)
            .setRaftAppliedIndex(30)
            .build();
    var hash = HashKVResponse.newBuilder().setHeader(header).setHash(77).setHashRevision(9).build();
    var bytes = new ByteArrayOutputStream();
    var output = new ConsoleOutput(bytes);
    for (Printout result :
        List.of(
            new Printout.EndpointStatus(List.of(new Printout.Status("a:2379", status))),
            new Printout.EndpointHash(List.of(new Printout.Hash("a:2379", hash))),
            new Printout.DatabaseStatus(255, 12, 49, 20_480, "3.6.0"))) {
      for (String format : List.of("simple", "table", "fields", "json")) {
        OutputFormat.of(format, false, output).print(result);
      }
    }
    output.flush();
    Golden.file(
        ProjectRoot.find().resolve("node/ctl/src/test/resources/layouts.txt"),
        bytes.toString(StandardCharsets.UTF_8));
  }
}
