package io.kvorum.operator.members;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.kubernetes.PodEvents;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Tells from Events why the Pods of one cluster do not start. Events are in no cache and a search
/// is costly for the API server, so an answer is kept until the Pod changes, or for a minute.
public final class StartProblems {
  private static final Duration CACHE_TTL = Duration.ofMinutes(1);

  private record Answer(Pod pod, Optional<String> message, Instant at) {}

  private final PodEvents events;

  /// By the Pods' names.
  private final Map<String, Answer> ofClaims = new HashMap<>();

  private final Map<String, Answer> ofPods = new HashMap<>();

  public StartProblems(PodEvents events) {
    this.events = events;
  }

  /// Why a claim keeps the Pod from being scheduled.
  public Optional<String> unboundClaim(Pod pod, Instant now) {
    return answer(ofClaims, pod, now, () -> events.unboundClaim(pod));
  }

  /// The message of the Pod's latest Event if that is a Warning, and otherwise empty. The kubelet
  /// reports a failed mount only through an Event.
  public Optional<String> warning(Pod pod, Instant now) {
    return answer(
        ofPods,
        pod,
        now,
        () ->
            events
                .warning(pod)
                // This is normal while a volume is still attached to its previous node.
                .filter(event -> !"FailedAttachVolume".equals(event.getReason()))
                .map(Event::getMessage));
  }

  private static Optional<String> answer(
      Map<String, Answer> known, Pod pod, Instant now, Supplier<Optional<String>> search) {
    known.values().removeIf(old -> Duration.between(old.at(), now).abs().compareTo(CACHE_TTL) >= 0);
    Answer answer = known.get(pod.getMetadata().getName());
    if (answer == null || !answer.pod().equals(pod)) {
      answer = new Answer(pod, search.get(), now);
      known.put(pod.getMetadata().getName(), answer);
    }
    return answer.message();
  }
}
