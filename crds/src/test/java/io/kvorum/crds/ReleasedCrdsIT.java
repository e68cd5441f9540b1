package io.kvorum.crds;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.CrdBreaks.Break;
import io.kvorum.testkit.Changelog;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Today's CRDs take every manifest that the last release took, with the same meaning. Kubernetes
/// checks only the changed fields of an object that exists, so a stricter CRD would go unnoticed
/// until a disaster makes somebody create the object again.
@Tag("kubernetes")
final class ReleasedCrdsIT {
  private static final String CRDS = "manifests/charts/kvorum/files/crds";
  private static final KubernetesSerialization YAML = new KubernetesSerialization();

  @Test
  void everyBreak_isInTheChangelog() throws IOException {
    Releases.Release release = Releases.last();
    var breaks = new ArrayList<Break>();
    try (Stream<Path> files = Files.list(release.directory().resolve(CRDS))) {
      for (Path old : files.toList()) {
        Path now = ProjectRoot.find().resolve(CRDS).resolve(old.getFileName());
        breaks.addAll(
            CrdBreaks.between(
                read(old), Files.exists(now) ? read(now) : MissingNode.getInstance()));
      }
    }
    // A new cluster gets the version of its operator.
    String newVersion =
        "StoreCluster spec.version changes default from \"%s\" to \"%s\""
            .formatted(release.version(), Api.STORE_VERSION);
    Changelog changelog = Changelog.since(release);

    assertThat(breaks)
        .filteredOn(each -> !each.what().equals(newVersion) && !changelog.names(each.name()))
        .as(Changelog.ADVICE)
        .isEmpty();
  }

  private static JsonNode read(Path file) throws IOException {
    return YAML.unmarshal(Files.readString(file), JsonNode.class);
  }
}
