package io.kvorum.node.server.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.server.status.ClientLoad.Others;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientLoadTest {
  private final ClientLoad load = new ClientLoad();
  private long calls;
  private long seconds;

  @Test
  void coldMember_reportsNoLoad_untilItsClientsHaveWarmedIt() {
    serve(9, 1_000);
    assertThat(load.warmCallsPerSecond()).isZero();

    serve(1, 1_000);
    assertThat(load.warmCallsPerSecond()).isEqualTo(1_000);
  }

  @Test
  void memberThatHasWarmedUp_reportsItsFirstClients() {
    load.warmedUp();
    serve(2, 500);

    assertThat(load.warmCallsPerSecond()).isEqualTo(500);
  }

  @Test
  void load_outlastsAPauseOfASecond_butNotItsEnd() {
    serve(20, 900);

    serve(1, 0);
    assertThat(load.warmCallsPerSecond()).isEqualTo(600);

    serve(2, 0);
    assertThat(load.warmCallsPerSecond()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "0 0, true, LIGHT",
    "100 149, true, LIGHT",
    "125 125, true, HEAVY",
    "0 none, true, INCOMPLETE",
    "0 0, false, INCOMPLETE",
    "1000 none, false, HEAVY",
    ClientLoad.UNKNOWN + " " + ClientLoad.UNKNOWN + ", true, HEAVY"
  })
  void reports_areAdded(String reports, boolean knowsMembers, Others expected) {
    load.reported(
        Stream.of(reports.split(" ", -1))
            .map(each ->
                each.equals("none") ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(each)))
            .toList(),
        knowsMembers);

    assertThat(load.others()).isEqualTo(expected);
  }

  private void serve(int forSeconds, int callsPerSecond) {
    for (int left = forSeconds; left > 0; left--) {
      calls += callsPerSecond;
      load.sample(calls, TimeUnit.SECONDS.toNanos(++seconds));
    }
  }
}
