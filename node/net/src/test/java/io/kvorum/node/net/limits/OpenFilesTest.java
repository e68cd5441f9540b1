package io.kvorum.node.net.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OpenFilesTest {
  @ParameterizedTest
  @ValueSource(ints = {1_024, 65_536})
  void manual_saysHowManyFilesAreReserved(int allowed) {
    int clients = new OpenFiles(allowed).ofClients();

    assertThat(ProjectRoot.find().resolve("docs/run/limits.md"))
        .content()
        .contains(
            String.format(Locale.ROOT, "| %,d | %,d | %,d |", allowed, allowed - clients, clients));
  }
}
