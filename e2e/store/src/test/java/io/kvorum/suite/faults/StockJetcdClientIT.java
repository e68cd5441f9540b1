package io.kvorum.suite.faults;

import io.kvorum.suite.history.StockClient;
import io.kvorum.suite.history.StockJetcdClient;
import java.util.List;
import org.junit.jupiter.api.Tag;

/// The scenarios with jetcd.
@Tag("store")
final class StockJetcdClientIT extends StockClientScenarios {

  @Override
  StockClient connect(List<String> endpoints) {
    return new StockJetcdClient(endpoints);
  }
}
