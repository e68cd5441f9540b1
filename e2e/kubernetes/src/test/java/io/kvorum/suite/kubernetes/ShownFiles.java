package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.docs.Edit;
import io.kvorum.suite.docs.Manual;
import io.kvorum.suite.docs.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Stream;

/// The YAML that the manual and the samples of a checkout show: manifests, values, and parts of
/// them.
final class ShownFiles {

  /// The guides' name for their copy of the production values.
  private static final String STORY = "orders.yaml";

  /// One document of YAML.
  ///
  /// @param position a file, or `page:line`
  record Document(String position, ObjectNode yaml) {}

  private ShownFiles() {}

  /// All documents, and the guides' file as it is after each of their edits.
  static List<Document> of(Path checkout) throws IOException {
    var documents = new ArrayList<Document>();
    Path samples = checkout.resolve("manifests/samples");
    try (Stream<Path> files = Files.list(samples)) {
      for (Path file : files.sorted().toList()) {
        add(documents, checkout.relativize(file).toString(), Files.readString(file));
      }
    }
    String production = Files.readString(samples.resolve("production-values.yaml"));
    var storyByPage = new HashMap<String, String>();
    for (Page.Block block : Manual.blocks(checkout)) {
      String position = block.path() + ":" + block.line();
      if (block.language().equals("yaml")) {
        add(documents, position, block.text());
      }
      String before = storyByPage.getOrDefault(block.path(), production);
      String after = before;
      for (Edit edit : block.edits()) {
        after = edit.file().equals(STORY) ? edit.applyTo(after) : after;
      }
      storyByPage.put(block.path(), after);
      if (!after.equals(before) && !after.equals(production)) {
        add(documents, position, after);
      }
    }
    return documents;
  }

  private static void add(List<Document> documents, String position, String text) {
    for (JsonNode yaml : Chart.objects(text)) {
      documents.add(new Document(position, (ObjectNode) yaml));
    }
  }
}
