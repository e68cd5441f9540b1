package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Releases;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Upgrades the production cluster from the last release to this checkout, and rolls it back, while
/// an application writes. Each version brings its own programs, charts and CRDs.
///
/// The story names no version, so it serves every release.
@Tag("kubernetes")
@Order(1) // It takes minutes: no run shall end with it alone.
final class UpgradeStoryIT {

  @Test
  void lastRelease_isUpgradedAndRolledBack_whileAnApplicationWrites(@TempDir Path directory)
      throws IOException {
    Release last = Releases.last();
    Release next = checkout();
    assertThat(next.version()).as("the version of this checkout").isNotEqualTo(last.version());
    // The members of 0.1.0 warm up at every start, which takes a core for 30 s.
    try (var kubernetes =
            LocalKubernetes.start(directory.resolve("state"), "--no-operator", "--no-warm-up");
        var shop = kubernetes.withNamespace("shop")) {
      kubernetes.addImagesOf(last);
      try (var story =
          new UpgradeStory(
              shop,
              new ParentRelease(kubernetes, directory),
              new SilentClusters(kubernetes),
              last,
              next)) {
        story.follow();
      }
    }
  }

  private static Release checkout() throws IOException {
    String chart = Files.readString(Chart.OPERATOR.directory().resolve("Chart.yaml"));
    String version = Chart.objects(chart).getFirst().path("appVersion").asText();
    return new Release(version, ProjectRoot.find());
  }
}
