package io.kvorum.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds and reads the conditions of any kind.
public final class ConditionList {
  /// What kstatus makes of an object.
  public enum Readiness {
    READY,
    RECONCILING,
    STALLED
  }

  private final @Nullable List<Condition> before;
  private final long generation;
  private final Instant now;
  private final List<Condition> conditions = new ArrayList<>();

  public ConditionList(@Nullable List<Condition> before, @Nullable Long generation, Instant now) {
    this.before = before;
    this.generation = Objects.requireNonNullElse(generation, 0L);
    this.now = now;
  }

  /// Adds Ready, Reconciling and Stalled. Exactly one is true, and all have the same words.
  public ConditionList add(Readiness readiness, Finding finding) {
    add(ConditionType.READY, readiness == Readiness.READY, finding);
    add(ConditionType.RECONCILING, readiness == Readiness.RECONCILING, finding);
    return add(ConditionType.STALLED, readiness == Readiness.STALLED, finding);
  }

  /// Adds a condition. Its status is Unknown if `holds` is null.
  public ConditionList add(ConditionType type, @Nullable Boolean holds, Finding finding) {
    String status = holds == null ? "Unknown" : holds ? "True" : "False";
    String since =
        find(before, type)
            .filter(each -> status.equals(each.getStatus()))
            .map(Condition::getLastTransitionTime)
            .orElse(now.truncatedTo(ChronoUnit.SECONDS).toString());
    conditions.add(
        new Condition(
            since, finding.message(), generation, finding.reason().text(), status, type.text()));
    return this;
  }

  /// The added conditions, and the earlier ones of other types, all for this generation.
  public List<Condition> list() {
    Stream<Condition> kept =
        Optional.ofNullable(before).stream()
            .flatMap(List::stream)
            .filter(
                old -> conditions.stream().noneMatch(each -> each.getType().equals(old.getType())))
            .map(old -> old.edit().withObservedGeneration(generation).build());
    return Stream.concat(conditions.stream(), kept).toList();
  }

  public static Optional<Condition> find(@Nullable List<Condition> conditions, ConditionType type) {
    String text = type.text();
    return conditions == null
        ? Optional.empty()
        : conditions.stream().filter(each -> text.equals(each.getType())).findFirst();
  }

  public static boolean holds(@Nullable List<Condition> conditions, ConditionType type) {
    return find(conditions, type).filter(each -> "True".equals(each.getStatus())).isPresent();
  }

  /// The words of a condition.
  public static Optional<Finding> finding(
      @Nullable List<Condition> conditions, ConditionType type) {
    return find(conditions, type)
        .flatMap(each ->
            Reason.of(each.getReason()).map(reason -> new Finding(reason, each.getMessage())));
  }

  /// The words of a condition, if it is true.
  public static Optional<Finding> ifTrue(@Nullable List<Condition> conditions, ConditionType type) {
    return holds(conditions, type) ? finding(conditions, type) : Optional.empty();
  }

  public static boolean hasReason(
      @Nullable List<Condition> conditions, ConditionType type, Reason reason) {
    return finding(conditions, type).filter(each -> each.reason() == reason).isPresent();
  }
}
