package io.kvorum.node.client.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.keys.ChangeFeed.Update.Gap;
import org.junit.jupiter.api.Test;

/// How the end of a feed is reported.
final class ChangeFeedTest {
  @Test
  void gap_isACompactionOnlyWithoutAReason() {
    var wide = new Gap("kvorum: revision 7 has more events than this member has memory for");
    assertThat(wide.failure()).hasMessageContaining(wide.reason());
    assertThat(wide.failure().type()).isEqualTo(ErrorType.OTHER);
    assertThat(new Gap("").failure().type()).isEqualTo(ErrorType.COMPACTED);
  }
}
