package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Action;
import io.kvorum.crds.AuthSpec;
import io.kvorum.operator.cluster.ClusterSimulation;
import io.kvorum.operator.users.Declaration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClosingModelTest {
  @Test
  void plan_ofANewCluster_opensItOnce_ifItHasAuthentication() {
    var auth = new AuthSpec(true, null, null);

    assertThat(actions(new Declaration(auth, true, false, null)))
        .containsOnlyOnce(Action.OPEN_STORE)
        .containsSubsequence(Action.CREATE_POD, Action.OPEN_STORE);
    assertThat(actions(new Declaration(null, false, false, null)))
        .doesNotContain(Action.OPEN_STORE);
  }

  private static List<Action> actions(Declaration declared) {
    var world = new ClusterSimulation(3, false);
    Forecast forecast =
        Forecast.of(world.desired, world.observe(), new ClosingModel(declared, List.of()));
    assertThat(forecast.end()).isEqualTo(Forecast.End.DONE);
    return forecast.entries().stream().map(entry -> entry.step().action()).toList();
  }
}
