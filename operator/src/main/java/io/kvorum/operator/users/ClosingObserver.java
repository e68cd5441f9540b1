package io.kvorum.operator.users;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Gathers what [ClosingRules] reads.
public final class ClosingObserver {
  /// How long it reads the Secrets of users whose loops have not run yet.
  private static final Duration TIME_SLICE = Duration.ofMillis(250);

  private final KubernetesClient client;
  private final InstantSource clock;

  ClosingObserver(KubernetesClient client, InstantSource clock) {
    this.client = client;
    this.clock = clock;
  }

  /// The Pods whose members can be closed.
  public static List<ClosingRules.MemberPod> pods(ClusterSettings settings, List<Pod> pods) {
    return pods.stream()
        .filter(MemberArguments::hasAdminPort)
        .map(pod ->
            new ClosingRules.MemberPod(
                pod.getMetadata().getName(),
                pod.getMetadata().getUid(),
                PodMapper.annotation(pod, Labels.AWAITED_ACCOUNTS),
                !PodMapper.isReady(pod)
                    && !pod.isMarkedForDeletion()
                    && ClusterObjects.isOwn(settings, pod)))
        .toList();
  }

  /// @param root the version of root's Secrets that was compared with the store; null if none was
  Declaration declaration(
      ClusterAccounts.Session session,
      ClusterRecord record,
      List<StoreUser> cached,
      @Nullable String root) {
    ClusterSettings settings = session.cluster().settings();
    Comparison comparison = session.comparison();
    Instant began = clock.instant();
    // So a new operator neither closes a store in which nothing has changed, nor drops its record.
    if (AccountsRecord.of(record).agreed() != null) {
      Declaration.users(settings, cached).stream()
          .filter(user -> !comparison.knows(user))
          .takeWhile(_ -> Duration.between(began, clock.instant()).abs().compareTo(TIME_SLICE) < 0)
          .forEach(user -> comparison.saw(user, UserSecret.of(user, "", began).version(client)));
    }
    return Declaration.of(
        settings,
        record.clusterId(),
        comparison.versions(Declaration.users(settings, cached), began),
        root != null ? root : rootVersion(settings));
  }

  private String rootVersion(ClusterSettings settings) {
    return settings.spec().auth() == null
        ? ""
        : UserSecret.of(settings, BuiltInUser.ROOT, true).version(client);
  }

  static String newId() {
    return HexFormat.of().toHexDigits(new SecureRandom().nextLong());
  }
}
