package io.kvorum.operator.schedule;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Builds the conditions of a StoreBackup or a schedule.
public final class BackupConditions {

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

  public BackupConditions(@Nullable List<Condition> before, long generation, Instant now) {
    this.before = before;
    this.generation = generation;
    this.now = now;
  }

  /// Adds Ready, Reconciling and Stalled. Exactly one is true, and all have the same words.
  public void add(Readiness readiness, Finding finding) {
    add("Ready", readiness == Readiness.READY, finding);
    add("Reconciling", readiness == Readiness.RECONCILING, finding);
    add("Stalled", readiness == Readiness.STALLED, finding);
  }

  void add(String type, boolean holds, Finding finding) {
    String status = holds ? "True" : "False";
    conditions.add(
        new ConditionBuilder()
            .withType(type)
            .withStatus(status)
            .withReason(finding.reason())
            .withMessage(finding.message())
            .withObservedGeneration(generation)
            .withLastTransitionTime(
                find(before, type)
                    .filter(each -> status.equals(each.getStatus()))
                    .map(Condition::getLastTransitionTime)
                    .orElse(now.truncatedTo(ChronoUnit.SECONDS).toString()))
            .build());
  }

  public List<Condition> list() {
    return List.copyOf(conditions);
  }

  public static Optional<Condition> find(@Nullable List<Condition> conditions, String type) {
    return conditions == null
        ? Optional.empty()
        : conditions.stream().filter(each -> type.equals(each.getType())).findFirst();
  }

  public static boolean holds(@Nullable List<Condition> conditions, String type) {
    return find(conditions, type).filter(each -> "True".equals(each.getStatus())).isPresent();
  }

  /// The words of a condition; empty texts if there is no such condition.
  public static Finding finding(@Nullable List<Condition> conditions, String type) {
    return find(conditions, type).map(Finding::of).orElse(new Finding("", ""));
  }
}
