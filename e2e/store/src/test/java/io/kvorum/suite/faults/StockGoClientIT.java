package io.kvorum.suite.faults;

import io.kvorum.suite.history.StockClient;
import io.kvorum.suite.history.StockGoClient;
import io.kvorum.testkit.Cpus;
import java.util.List;
import org.junit.jupiter.api.Tag;

/// The scenarios with etcd's official Go client, which kube-apiserver and etcdctl use.
@Tag("store")
@Cpus(8)
final class StockGoClientIT extends StockClientScenarios {

  @Override
  StockClient connect(List<String> endpoints) {
    return new StockGoClient(endpoints);
  }
}
