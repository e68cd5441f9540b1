package io.kvorum.suite.breaks;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Facts;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The shapes of commands' outputs: what a script that reads them relies on.
final class Outputs {

  private static final Pattern HEADER =
      Pattern.compile("(?m)^\\|? *[A-Z][A-Z -]+(?:(?: {2,}| *\\| +)[A-Z][A-Z -]*)+\\|?$");
  private static final Pattern FIELD = Pattern.compile("(?m)^\"(\\w+)\" : ");
  private static final ObjectMapper JSON = new ObjectMapper();

  private Outputs() {}

  /// The words of a command line before its first flag or argument, such as `member list`.
  static String command(String line) {
    return Stream.of(line.split(" +", -1))
        .takeWhile(word -> word.matches("[a-z][a-z-]*"))
        .collect(Collectors.joining(" "));
  }

  /// The names of the columns of the first table in a text. There are none if it has no table.
  static List<String> columns(String text) {
    return HEADER
        .matcher(text)
        .results()
        .limit(1)
        .flatMap(header -> Stream.of(header.group().split(" {2,}|\\|", -1)))
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  static void addColumns(Facts facts, String place, String command, List<String> columns) {
    for (int at = 0; at < columns.size(); at++) {
      facts.add("column " + (at + 1), place, command, columns.get(at));
    }
  }

  /// Notes the shape of what ctl has printed in one of its formats.
  static void add(Facts facts, String format, String command, String text) throws IOException {
    String place = "-w " + format;
    facts.add("there", place, command);
    List<String> columns = columns(text);
    if (format.equals("json")) {
      addFields(facts, place, command, "", JSON.readTree(text));
    } else if (format.equals("fields")) {
      FIELD
          .matcher(text)
          .results()
          .forEach(field -> facts.add("a field", place, command, field.group(1)));
    } else if (!columns.isEmpty()) {
      addColumns(facts, place, command, columns);
    } else {
      text.lines().forEach(line -> facts.add(withoutNumbers(line), place, command));
    }
  }

  private static void addFields(
      Facts facts, String place, String command, String prefix, JsonNode value) {
    if (value.isArray()) {
      value.forEach(element -> addFields(facts, place, command, prefix, element));
    }
    value.forEachEntry((name, field) -> {
      facts.add(field.getNodeType().name().toLowerCase(Locale.ROOT), place, command, prefix + name);
      addFields(facts, place, command, prefix + name + ".", field);
    });
  }

  /// IDs, addresses and times differ from run to run, and so does the padding of an ID.
  private static String withoutNumbers(String line) {
    return line.replaceAll("\\b[a-f]{10,}\\b|[^\\s,]*\\d[^\\s,]*", "N").replaceAll(" +", " ");
  }
}
