package io.kvorum.operator.standby;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds etcd's flags in a container's command, which may be a shell script.
///
/// Only a direct start of etcd is understood. What it finds in a script is a guess, and always has
/// a note. Any other command there may be a condition, so later assignments are unknown.
final class StartCommand {
  /// Stands for an unknown part of a value. No argument or variable can have this character.
  static final String UNKNOWN = "\0";

  private static final String ETCD = "(.*/)?etcd";
  private static final String SUBSTITUTION = "\\$\\((?:[^()]++|\\([^()]*+\\))*+\\)|`[^`]*+`";
  private static final Pattern PART =
      Pattern.compile(
          "'[^']*+'|\"(?:[^\"\\\\]++|\\\\.)*+\"|(?:" + SUBSTITUTION + "|\\\\.|>&|[^\\s;&|'\"])++");
  private static final Pattern TOKEN = Pattern.compile("#.*|[\n;&|]|(?:" + PART.pattern() + ")++");
  private static final Pattern EXPANSION =
      Pattern.compile(
          "\\$(?<bare>\\w+|@)|\\$\\{(?<name>\\w+)(?::-(?<fallback>[\\w./-]*))?}|"
              + SUBSTITUTION
              + "|\\$\\{[^}]*+}?|\\\\.|\\$");
  private static final Pattern ASSIGNMENT = Pattern.compile("(?s)(\\w+)=(.*)");
  private static final Pattern FLAG = Pattern.compile("(?s)--?([a-z][a-z0-9-]*)(?:=(.*)|(\0+))?");
  private static final Pattern SETTING = Pattern.compile("(?<![\\w${])ETCD_\\w+");

  private static final int MAX_CALLS = 32;

  /// The word after such a flag is not its value.
  private static final String BOOLEAN =
      ".*_(AUTO_TLS|CERT_AUTH|ENABLE_(V2|PPROF|GRPC_GATEWAY)|CORRUPT_CHECK|PRE_VOTE|DEBUG)";

  /// Bounds the text that variables expand to, so that no Pod can exhaust the operator's memory.
  static final class Budget {
    private long characters = 1 << 18;

    String spend(String value) {
      return take(value.length()) ? value : UNKNOWN;
    }

    boolean take(long count) {
      characters -= count;
      return characters >= 0;
    }
  }

  private final Budget budget = new Budget();
  private final Map<String, String> variables;
  private final Set<String> exported;
  private final Function<String, Optional<String>> files;
  private final Set<String> notes;

  /// The settings at each call of etcd.
  private final List<Map<String, String>> calls = new ArrayList<>();

  private boolean isCertain = true;

  StartCommand(
      Map<String, String> environment,
      Function<String, Optional<String>> files,
      Set<String> notes) {
    variables = new HashMap<>(environment);
    exported = new HashSet<>(environment.keySet());
    this.files = files;
    this.notes = notes;
  }

  static String variable(String flag) {
    return "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /// A setting is unknown unless all calls of etcd agree on it.
  Map<String, String> settings(List<String> words) {
    read(words);
    if (calls.isEmpty()) {
      call(words.stream().dropWhile(word -> !word.startsWith("--")).toList());
    }
    var all = new HashMap<String, String>();
    calls.forEach(all::putAll);
    all.replaceAll((name, value) ->
        calls.stream().allMatch(call -> value.equals(call.get(name))) ? value : UNKNOWN);
    return all;
  }

  private void read(List<String> words) {
    if (words.isEmpty() || words.getFirst().startsWith("-")) {
      call(words);
    } else if (words.getFirst().matches("((/usr(/local)?|/opt/bitnami/etcd)?/bin/)?etcd")) {
      call(after(1, words));
    } else {
      List<String> rest =
          words.stream()
              .dropWhile(word -> word.matches("(.*/)?(ba|da|a)?sh|-\\w+|pipefail"))
              .toList();
      boolean isInline =
          words.stream()
              .limit((long) words.size() - rest.size())
              .anyMatch(word -> word.matches("-\\w*c\\w*"));
      variables.put("@", String.join(" ", after(isInline ? 2 : 1, rest)));
      rest.stream()
          .findFirst()
          .flatMap(first -> files.apply(first).or(() -> Optional.of(first).filter(_ -> isInline)))
          .ifPresent(this::script);
      notes.add("Not understood: the command, which is not etcd itself; its settings are guesses");
    }
  }

  private void script(String text) {
    var words = new ArrayList<String>();
    Matcher token = TOKEN.matcher(text.replace("\\\n", "") + "\n");
    while (calls.size() < MAX_CALLS && token.find()) {
      if (token.group().matches("[\n;&|]")) {
        statement(words);
        words.clear();
      } else if (!token.group().startsWith("#")) {
        words.add(token.group());
      }
    }
  }

  private void statement(List<String> words) {
    List<String> prefix =
        words.stream()
            .takeWhile(word -> word.matches("(?s)then|else|do|exec|env|export|\\w+=.*"))
            .toList();
    List<String> command = after(prefix.size(), words).stream().flatMap(this::split).toList();
    boolean callsEtcd = !command.isEmpty() && command.getFirst().matches(ETCD);
    boolean exports =
        prefix.contains("export") && command.stream().allMatch(word -> word.matches("\\w+"));
    if (!callsEtcd
        && !exports
        && !command.isEmpty()
        && !String.join(" ", words).matches("set( [-+]\\w+| pipefail)+")) {
      isCertain = false;
      SETTING
          .matcher(String.join(" ", words))
          .results()
          .forEach(name -> variables.put(name.group(), UNKNOWN));
    }
    prefix.forEach(word -> assign(expand(word), exports || callsEtcd));
    if (callsEtcd) {
      call(after(1, command));
    } else if (exports) {
      exported.addAll(command);
    }
  }

  private void assign(String word, boolean exports) {
    Matcher assignment = ASSIGNMENT.matcher(word);
    if (assignment.matches()) {
      String name = assignment.group(1);
      String value = assignment.group(2);
      // The words stay, because they may be flags that need a note.
      String either = (budget.spend(variables.getOrDefault(name, "")) + " " + value).strip();
      List<String> distinct =
          Stream.of(either.replace(UNKNOWN, "").split("\\s+", -1)).distinct().toList();
      variables.put(name, isCertain ? value : String.join(UNKNOWN + " ", distinct) + UNKNOWN);
      if (exports) {
        exported.add(name);
      }
    }
  }

  private Stream<String> split(String word) {
    return word.matches("[^'\"]*|\"\\$@\"")
        ? Stream.of(expand(word).split("\\s+", -1)).filter(each -> !each.isEmpty())
        : Stream.of(expand(word));
  }

  private String expand(String word) {
    return PART.matcher(word)
        .replaceAll(part -> {
          String text = part.group().replaceFirst("(?s)^(['\"])(.*)\\1$", "$2");
          return Matcher.quoteReplacement(
              part.group().startsWith("'")
                  ? text
                  : EXPANSION
                      .matcher(text)
                      .replaceAll(found -> Matcher.quoteReplacement(valueOf(found))));
        });
  }

  private String valueOf(MatchResult expansion) {
    String bare = expansion.group("bare");
    String value = variables.get(bare != null ? bare : expansion.group("name"));
    String fallback = expansion.group("fallback");
    if (fallback != null && (value == null || value.isEmpty())) {
      // Whatever was not read may have set the variable.
      return isCertain && notes.isEmpty() ? fallback : UNKNOWN;
    }
    return budget.spend(Objects.requireNonNullElse(value, UNKNOWN));
  }

  private void call(List<String> arguments) {
    var settings = new HashMap<>(variables);
    settings.keySet().removeIf(name -> !exported.contains(name) && !name.startsWith("ETCD_"));
    settings.replaceAll((name, value) -> exported.contains(name) ? value : UNKNOWN);
    Optional<String> awaitsValue = Optional.empty();
    for (String word : arguments) {
      Matcher flag = FLAG.matcher(word);
      // etcd takes even a flag for the value that it awaits, and an unknown word may be a flag.
      if (awaitsValue.isPresent()
          ? word.startsWith("-")
              || (word.startsWith(UNKNOWN) && !awaitsValue.orElseThrow().endsWith("_NAME"))
          : !flag.matches() || flag.group(3) != null) {
        notes.add("Not understood: some arguments of etcd; write each as --flag=value");
      }
      if (flag.matches()) {
        String name = variable(flag.group(1));
        String value =
            Objects.requireNonNullElse(flag.group(2), flag.group(3) == null ? "true" : UNKNOWN);
        settings.put(name, value);
        awaitsValue =
            Optional.of(name).filter(_ -> flag.group(2) == null && !name.matches(BOOLEAN));
      } else {
        awaitsValue.ifPresent(name -> settings.put(name, word));
        awaitsValue = Optional.empty();
      }
    }
    calls.add(settings);
  }

  private static List<String> after(int count, List<String> words) {
    return words.stream().skip(count).toList();
  }
}
