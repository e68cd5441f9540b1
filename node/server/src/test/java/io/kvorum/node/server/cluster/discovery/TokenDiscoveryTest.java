package io.kvorum.node.server.cluster.discovery;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Url;
import io.kvorum.testkit.Loopback;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// What a member says whose discovery comes to nothing. How it succeeds is shown by the end-to-end
/// suite.
final class TokenDiscoveryTest {

  private static final DiscoveredMember SELF =
      new DiscoveredMember("1", "a", Url.parseList("http://10.0.0.1:2380"));

  @Test
  void aServiceThatIsNotThere_isGivenUp_whenTheTimeoutEnds() {
    URI nobody = URI.create("http://" + Loopback.next(2379) + ":2379/v2/keys/token");
    var place = new DiscoveryConfig.Http(nobody, Optional.empty());
    var discovery = new TokenDiscovery(new V2Registry(place), nobody.toString(), Duration.ZERO);
    assertThatThrownBy(() -> discovery.find(SELF))
        .isInstanceOf(StartFailure.class)
        .hasMessageContaining("discovery: too many retries: asking for the size of the cluster")
        .hasMessageContaining(nobody.toString());
  }
}
