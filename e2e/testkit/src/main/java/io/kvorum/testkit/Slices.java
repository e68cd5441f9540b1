package io.kvorum.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Says which gates run a test: all of them, or those whose commit chooses the test's slice.
///
/// @param byTest the slice of each class or `Class#method` that `e2e/slices.txt` lists
public record Slices(Map<String, String> byTest) {
  /// The part that every gate runs. It has all tests that the file does not list.
  public static final String ALWAYS = "always";

  private static final Pattern HEADING = Pattern.compile("\\[(" + ALWAYS + "|[1-9]\\d*)].*");
  private static final Pattern TEST = Pattern.compile("[A-Z]\\w*(#\\w+)?");

  /// Those of the project.
  public static Slices read() {
    Path file = ProjectRoot.find().resolve("e2e/slices.txt");
    try {
      return parse(Files.readAllLines(file));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  static Slices parse(List<String> lines) {
    var byTest = new LinkedHashMap<String, String>();
    String slice = ALWAYS;
    int count = 0;
    for (String line : lines.stream().map(String::strip).toList()) {
      Matcher heading = HEADING.matcher(line);
      if (heading.matches()) {
        slice = heading.group(1);
        if (!slice.equals(ALWAYS) && !slice.equals(Integer.toString(++count))) {
          throw invalid(line, "slice " + count + " must come next");
        }
      } else if (TEST.matcher(line).matches()) {
        if (byTest.put(line, slice) != null) {
          throw invalid(line, "the test is listed twice");
        }
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        throw invalid(line, "write [NUMBER], Class or Class#method");
      }
    }
    return new Slices(byTest);
  }

  private static IllegalArgumentException invalid(String line, String reason) {
    return new IllegalArgumentException("e2e/slices.txt has the line '" + line + "': " + reason);
  }

  /// Whether one of these slices has the test. A method's own line goes before that of its class.
  boolean includes(Set<String> chosen, String simpleClassName, String method) {
    String ofClass = byTest.getOrDefault(simpleClassName, ALWAYS);
    return chosen.contains(byTest.getOrDefault(simpleClassName + "#" + method, ofClass));
  }
}
