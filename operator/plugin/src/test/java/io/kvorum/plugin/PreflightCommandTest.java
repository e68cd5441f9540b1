package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.model.ObservedStandby;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PreflightCommandTest {
  @ParameterizedTest
  @CsvSource({"true, 0, passes", "false, 1, fails"})
  void onlyAReadyStandby_passes(boolean isReady, int exitCode, String verdict) {
    var text = new StringWriter();
    var clean = new ObservedStandby.Preflight(List.of(), List.of(), List.of());

    assertThat(PreflightCommand.report(clean, isReady, new OutputOption(), new PrintWriter(text)))
        .isEqualTo(exitCode);
    assertThat(text.toString()).endsWith("The preflight check " + verdict + ".\n");
  }
}
