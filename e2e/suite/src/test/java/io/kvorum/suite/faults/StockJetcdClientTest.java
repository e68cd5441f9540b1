package io.kvorum.suite.faults;

import io.kvorum.suite.history.StockClient;
import io.kvorum.suite.history.StockJetcdClient;
import java.util.List;

/// The scenarios with jetcd.
final class StockJetcdClientTest extends StockClientScenarios {

  @Override
  StockClient connect(List<String> endpoints) {
    return new StockJetcdClient(endpoints);
  }
}
