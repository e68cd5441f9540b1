package io.kvorum.suite.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The pages for users in a checkout, which may be that of a release.
public final class Manual {

  private static final List<String> PLACES =
      List.of("README.md", "docs/run", "docs/use", "manifests/charts");

  private Manual() {}

  /// The code blocks of all pages. Those of one page are together, and in its order.
  public static List<Page.Block> blocks(Path checkout) throws IOException {
    var blocks = new ArrayList<Page.Block>();
    for (String place : PLACES) {
      try (Stream<Path> files = Files.walk(checkout.resolve(place))) {
        for (Path page : files.filter(file -> file.toString().endsWith(".md")).sorted().toList()) {
          blocks.addAll(
              Page.parse(checkout.relativize(page).toString(), Files.readString(page)).blocks());
        }
      }
    }
    return blocks;
  }
}
