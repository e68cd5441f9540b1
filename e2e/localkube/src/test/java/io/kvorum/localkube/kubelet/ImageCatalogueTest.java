package io.kvorum.localkube.kubelet;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which checkout runs an image.
final class ImageCatalogueTest {

  @Test
  void tagWithALink_runsThatCheckout_andAnyOtherRunsOurs(@TempDir Path tags) throws IOException {
    Path link = Files.createSymbolicLink(tags.resolve("1.2.3"), Path.of("elsewhere"));
    String linked = link.resolve("kvorum").toString();
    var images = new ImageCatalogue(Path.of("/ours/kvorum"), tags);

    assertThat(command(images, "host:5000/kvorum/store:1.2.3")).containsExactly(linked, "node");
    assertThat(command(images, "store:1.2.3@sha256:ab", "ctl")).containsExactly(linked, "ctl");
    assertThat(command(images, "kvorum/operator:1.2.3")).containsExactly(linked, "operator");
    for (String other : List.of("store:1.2.4", "store", "store@sha256:ab", "host:5000/store")) {
      assertThat(command(images, other)).as(other).containsExactly("/ours/kvorum", "node");
    }
  }

  private static List<String> command(ImageCatalogue images, String image, String... command) {
    return images.find(image).orElseThrow().resolve(List.of(command));
  }
}
