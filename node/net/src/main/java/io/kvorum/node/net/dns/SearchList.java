package io.kvorum.node.net.dns;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Expands short names by `search` and `options ndots:` in resolv.conf, which the JDK's DNS client
/// ignores.
///
/// @param suffixes the domains to append to a name
/// @param dots a name with at least this many dots is first tried as it is
record SearchList(List<String> suffixes, int dots) {

  private static final Path FILE = Path.of("/etc/resolv.conf");

  /// The same limit as in the C library.
  private static final int MAX_SUFFIXES = 6;

  private static final int MAX_DOTS = 15;

  SearchList {
    suffixes = List.copyOf(suffixes);
  }

  /// Reads this machine's search list. It is empty if there is no resolv.conf.
  static SearchList ofThisMachine() {
    try (Stream<String> lines = Files.lines(FILE)) {
      return parse(lines.toList());
    } catch (IOException | UncheckedIOException e) {
      return new SearchList(List.of(), 1);
    }
  }

  /// Parses resolv.conf. The last `search` or `domain` line wins.
  static SearchList parse(List<String> lines) {
    List<String> suffixes = List.of();
    int dots = 1;
    for (String line : lines) {
      List<String> words = List.of(line.strip().split("\\s+", -1));
      switch (words.getFirst()) {
        case "search", "domain" ->
            suffixes = words.subList(1, Math.min(words.size(), 1 + MAX_SUFFIXES));
        case "options" -> dots = dots(words, dots);
        case String _ -> {}
      }
    }
    return new SearchList(suffixes, dots);
  }

  private static int dots(List<String> options, int before) {
    int dots = before;
    for (String option : options) {
      if (option.matches("ndots:\\d{1,9}")) {
        dots = Math.min(Integer.parseInt(option.substring("ndots:".length())), MAX_DOTS);
      }
    }
    return dots;
  }

  /// Returns the fully qualified candidates for a name, in the order to try.
  List<String> whole(String name) {
    if (name.endsWith(".")) {
      return List.of(name);
    }
    boolean first = name.chars().filter(character -> character == '.').count() >= dots;
    var names = new ArrayList<String>();
    if (first) {
      names.add(name + ".");
    }
    for (String suffix : suffixes) {
      names.add(name + "." + (suffix.endsWith(".") ? suffix : suffix + "."));
    }
    if (!first) {
      names.add(name + ".");
    }
    return names.stream().map(text -> text.replaceAll("\\.+$", ".")).distinct().toList();
  }
}
