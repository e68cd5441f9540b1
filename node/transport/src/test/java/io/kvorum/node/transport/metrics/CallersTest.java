package io.kvorum.node.transport.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.rpc.ApiError;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import java.util.HashMap;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Isolated
final class CallersTest {
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final Protections protections = new Protections();
  private final GrpcMetrics metrics = new GrpcMetrics(registry, false, protections);

  private void put(String tenant, Status status) {
    metrics.register(List.of(new KVGrpc.KVImplBase() {}.bindService()));
    var call = metrics.newServerStreamTracer("etcdserverpb.KV/Put", new Metadata());
    call.filterContext(Context.ROOT)
        .run(() -> GrpcMetrics.calledBy(Flow.ofUser("ann", tenant, "10.0.0.1:5")));
    call.inboundWireSize(30);
    call.outboundWireSize(4);
    call.streamClosed(status);
  }

  @ParameterizedTest
  @CsvSource({"calls, 1", "received_bytes, 30", "sent_bytes, 4"})
  void tenants_areCounted_upToALimit(String name, double each) {
    for (int i = 0; i < Callers.MAX_TENANTS + 2; i++) {
      put(i + "/", Status.OK);
    }

    var counter =
        (CounterSnapshot)
            registry.scrape(metric -> metric.startsWith("kvorum_tenant_" + name)).get(0);
    var counts = new HashMap<String, Double>();
    counter
        .getDataPoints()
        .forEach(point -> counts.put(point.getLabels().getValue(0), point.getValue()));
    assertThat(counts)
        .hasSize(Callers.MAX_TENANTS + 1)
        .containsValue(each)
        .containsEntry("other", 2 * each);
  }

  @Test
  void tenantsLabel_cannotBeDerivedFromItsPrefix_andOnlyTheLogExplainsIt() {
    List<String> lines = logOf(() -> put("/team-a/", Status.OK));
    var otherMember = new CallersTest();
    otherMember.put("/team-a/", Status.OK);

    assertThat(label()).doesNotContain("team").isNotEqualTo(otherMember.label());
    assertThat(lines).anySatisfy(line -> assertThat(line).contains(label(), "/team-a/"));
    assertThat(logOf(() -> put("/team-a/", Status.OK))).noneMatch(line -> line.contains(label()));
  }

  /// An output drops what repeats over 100 times in its period, which overlaps two of ours.
  @Test
  void labelsOfManyTenants_areNotLoggedFasterThanAnOutputTakesThem() {
    assertThat(logOf(() -> IntStream.range(0, 120).forEach(i -> put(i + "/", Status.OK))))
        .filteredOn(line -> line.contains("prefix"))
        .hasSize(50);
  }

  private String label() {
    var calls = registry.scrape(metric -> metric.startsWith("kvorum_tenant_calls")).get(0);
    return calls.getDataPoints().getFirst().getLabels().getValue(0);
  }

  @Test
  void rejectedCall_isLoggedWithUserAndAddress() {
    assertThat(logOf(() -> put("a/", Status.RESOURCE_EXHAUSTED)))
        .anySatisfy(line -> assertThat(line).contains("ann", "10.0.0.1:5", "Put"));
  }

  @Test
  void ownLimit_countsAsAProtection_butNotOneOfEtcd() {

    put("a/", ApiError.TOO_MANY_LEASES.status());
    put("a/", ApiError.NO_SPACE.status());

    assertThat(protections.count(Protection.LEASES)).isEqualTo(1);
  }

  @Test
  void ownLimit_countsAsAProtection_alsoWithItsFigures() {
    put("a/", ApiError.TENANT_FULL.exception("9 of 10 bytes").getStatus());

    assertThat(protections.count(Protection.TENANT_QUOTA)).isEqualTo(1);
  }

  private static List<String> logOf(Runnable action) {
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    var log = (Logger) LoggerFactory.getLogger("listener");
    log.setLevel(Level.INFO);
    log.addAppender(lines);
    try {
      action.run();
    } finally {
      log.detachAppender(lines);
      log.setLevel(null);
    }
    return lines.list.stream().map(line -> String.valueOf(line.getKeyValuePairs())).toList();
  }
}
