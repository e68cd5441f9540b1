package io.kvorum.suite.charts;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The values of a chart with their `# --` comments, as its README shows them.
final class ValuesTable {

  private static final String COMMENT = "# -- ";
  private static final Pattern KEY = Pattern.compile("( *)(\\w+):.*");

  private final JsonNode defaults;

  /// By the value's path, as `image.tag`.
  private final Map<String, String> comments = new LinkedHashMap<>();

  /// @param text that of a `values.yaml`, indented by two spaces
  ValuesTable(String text) {
    defaults = Chart.objects(text).getFirst();
    var path = new ArrayList<String>();
    String before = "";
    for (String line : text.lines().toList()) {
      Matcher key = KEY.matcher(line);
      if (key.matches()) {
        path.subList(Math.min(path.size(), key.group(1).length() / 2), path.size()).clear();
        path.add(key.group(2));
        if (before.startsWith(COMMENT)) {
          comments.put(String.join(".", path), before.substring(COMMENT.length()));
        }
      }
      before = line.strip();
    }
  }

  /// The values that have no comment, and are no part of one that has.
  List<String> undocumented() {
    var found = new ArrayList<String>();
    collect("", defaults, found);
    return found;
  }

  private void collect(String prefix, JsonNode values, List<String> found) {
    for (var value : values.properties()) {
      String path = prefix + value.getKey();
      if (comments.containsKey(path)) {
        continue;
      }
      if (value.getValue().properties().isEmpty()) {
        found.add(path);
      }
      collect(path + ".", value.getValue(), found);
    }
  }

  String markdown() {
    var table = new StringBuilder("| value | default | what it does |\n|---|---|---|\n");
    comments.forEach((path, comment) ->
        table.append(
            "| `%s` | `%s` | %s |\n"
                .formatted(path, defaults.at("/" + path.replace('.', '/')), comment)));
    return table.toString();
  }
}
