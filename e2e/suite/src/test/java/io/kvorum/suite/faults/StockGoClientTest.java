package io.kvorum.suite.faults;

import io.kvorum.suite.history.StockClient;
import io.kvorum.suite.history.StockGoClient;
import java.util.List;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// The scenarios with etcd's official Go client, which kube-apiserver and etcdctl use.
@EnabledIfSystemProperty(named = "effort", matches = "long|soak", disabledReason = "needs Go")
final class StockGoClientTest extends StockClientScenarios {

  @Override
  StockClient connect(List<String> endpoints) {
    return new StockGoClient(endpoints);
  }
}
