package io.kvorum.operator.standby;

import io.kvorum.crds.CutOverRisk;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Collects the sentences of a check before a cut-over or a rollback. A risk is a rejection, unless
/// a person has accepted it.
public final class Findings {
  /// A list is cut here, so that its message fits into an Event.
  private static final int MAX_LIST_LENGTH = 600;

  private final Predicate<CutOverRisk> isAccepted;
  private final String field;
  private final Set<String> rejections = new LinkedHashSet<>();
  private final Set<String> warnings = new LinkedHashSet<>();

  /// @param field where a person accepts a risk
  public Findings(Predicate<CutOverRisk> isAccepted, String field) {
    this.isAccepted = isAccepted;
    this.field = field;
  }

  public void reject(String message) {
    rejections.add(message + ".");
  }

  public void warn(String message) {
    warnings.add(message + ".");
  }

  public void risk(CutOverRisk risk, String message) {
    if (isAccepted.test(risk)) {
      warn("%s (%s is accepted)".formatted(message, risk.text()));
    } else {
      reject("%s, or add %s to %s".formatted(message, risk.text(), field));
    }
  }

  public List<String> rejections() {
    return List.copyOf(rejections);
  }

  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /// The distinct items, with commas.
  public static String join(Stream<String> items) {
    List<String> all = items.distinct().toList();
    String text = String.join(", ", all);
    return text.length() > MAX_LIST_LENGTH
        ? "%s... (%d in all)".formatted(text.substring(0, MAX_LIST_LENGTH), all.size())
        : text;
  }
}
