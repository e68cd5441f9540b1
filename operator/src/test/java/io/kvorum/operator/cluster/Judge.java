package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.members.MemberCalls;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.testkit.Await;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.platform.commons.support.ReflectionSupport;

/// Takes a cluster's steps with the real observer, planner and executor, and observes again before
/// anything else moves. Like a second operator, it also repeats the latest steps on members.
final class Judge {
  /// Enough for a deleted Pod to have a successor when the deletion is repeated.
  private static final int REPEATS = 3;

  private static final Duration BOUND = Duration.ofMinutes(2);

  /// Only a recovery reads these, and the model predicts none.
  private static final Set<String> UNPREDICTED =
      Set.of(".recovery.nodes", ".recovery.highestRevision");

  /// The signature of `Effects.apply`.
  interface Model {
    Optional<ObservedState> apply(DesiredState desired, ObservedState seen, Step step);
  }

  private record Decided(ClusterView view, Step step) {}

  private final Model model;
  private final InMemoryApi api;
  private final Observer observer;
  private final StepExecutor executor;
  private final List<Decided> latest = new ArrayList<>();

  /// The kinds of step that the model has predicted.
  final Set<Class<?>> judged = new HashSet<>();

  /// Where the observer has seen something else than the model predicted.
  final Set<String> findings = new LinkedHashSet<>();

  Step last = new Step.Wait("");

  Judge(Model model, InMemoryApi api, AdminClient stores, Clock clock) {
    KubernetesClient client = api.client();
    var applied = new AppliedObjects();
    var certificates = new CertificateObserver(client, () -> 1);
    var members = new MemberCalls(certificates, stores, clock);
    this.model = model;
    this.api = api;
    this.observer = new Observer(client, api, members, applied, clock);
    this.executor =
        new StepExecutor(client, stores, api, applied, certificates, _ -> Optional.empty());
  }

  void pass() {
    ClusterSettings settings = settings();
    ClusterView view = observe(settings);
    last = Planner.next(settings.desired(), view.observed()).step();
    if (last instanceof Step.UpdateClusterState(var record, var reason)) {
      // The executor would add what the spec says about access, which no model knows.
      last =
          new Step.UpdateClusterState(
              record.keepingAtFirst(settings.access().firstRecord()), reason);
    }
    latest.addFirst(new Decided(view, last));
    ObservedState seen = perform(settings, view.observed(), latest.getFirst());
    for (Decided late : latest.subList(0, Math.min(REPEATS, latest.size()))) {
      if (mayRepeat(late, seen)) {
        seen = perform(settings, seen, late);
      }
    }
  }

  /// Takes a step that the planner has not chosen.
  void take(Step step) {
    ClusterView view = observe(settings());
    perform(settings(), view.observed(), new Decided(view, step));
  }

  private ClusterSettings settings() {
    return ClusterSettings.of(cluster(), PodPolicy.DEFAULT, Observer.keptAccess(cluster(), api));
  }

  /// The executor rejects other late steps by versions, which the model does not know.
  private static boolean mayRepeat(Decided late, ObservedState seen) {
    return late.step() instanceof Step.OfMember
        && !(late.step() instanceof Step.UpdateMemberState)
        && late.view().observed().clusterRecord().equals(seen.clusterRecord());
  }

  private StoreCluster cluster() {
    return api.list(StoreCluster.class).getFirst();
  }

  /// Waits until the members answer. A call's deadline is in real time, which no model predicts.
  private ClusterView observe(ClusterSettings settings) {
    var around = new Observer.Environment(CertificateState.NONE, Map.of());
    var view = new AtomicReference<ClusterView>();
    Await.until(
        "no call to a member times out",
        BOUND,
        () -> {
          ClusterView seen = observer.observe(cluster(), settings, around);
          view.set(seen);
          return !seen.observed().toString().contains("request timed out");
        });
    return Objects.requireNonNull(view.get());
  }

  private ObservedState perform(ClusterSettings settings, ObservedState before, Decided decided) {
    Step step = decided.step();
    executor.perform(settings, decided.view(), step);
    ObservedState after = observe(settings).observed();
    model
        .apply(settings.desired(), before, step)
        .ifPresent(predicted -> {
          differences(step, "", after, predicted)
              .forEach(
                  each -> findings.add("after " + step.getClass().getSimpleName() + ", " + each));
          judged.add(step.getClass());
        });
    return after;
  }

  /// The parts that differ, by their paths.
  private static Stream<String> differences(
      Step step, String path, @Nullable Object seen, @Nullable Object predicted) {
    if (Objects.equals(seen, predicted)
        || UNPREDICTED.contains(path)
        || (path.matches(".*\\.u?id") && step.member().equals(predicted))
        || (seen instanceof MemberHealth.Silent && predicted instanceof MemberHealth.Silent)) {
      return Stream.empty();
    }
    if (seen instanceof List<?> one && predicted instanceof List<?> other) {
      if (one.size() == other.size()) {
        return IntStream.range(0, one.size())
            .boxed()
            .flatMap(i -> differences(step, path + "[" + i + "]", one.get(i), other.get(i)));
      }
    } else if (seen instanceof Record one && one.getClass().isInstance(predicted)) {
      return Stream.of(one.getClass().getRecordComponents())
          .flatMap(part ->
              differences(
                  step,
                  path + "." + part.getName(),
                  ReflectionSupport.invokeMethod(part.getAccessor(), one),
                  ReflectionSupport.invokeMethod(part.getAccessor(), predicted)));
    }
    return Stream.of("%s is %s, and not %s".formatted(path, seen, predicted));
  }
}
