package io.kvorum.operator.observe;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.plan.Health;
import io.kvorum.operator.plan.Latches;
import io.kvorum.operator.plan.Listed;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.Reading;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.Plane;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.pods.Refusal;
import io.kvorum.operator.pods.Settings;
import io.kvorum.operator.store.Endpoint;
import io.kvorum.operator.store.ListedMember;
import io.kvorum.operator.store.StoreException;
import io.kvorum.operator.store.Stores;
import io.kvorum.operator.store.Stores.StatusOutcome;
import io.kvorum.operator.tls.Secrets;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Asks the members of a cluster over the store's API, with deadlines.
public final class MemberCalls implements StoreState {

  /// Candidates for the member list that are asked before it counts as unknown.
  private static final int LIST_ATTEMPTS = 2;

  private final KubernetesClient client;
  private final Stores stores;

  public MemberCalls(KubernetesClient client, Stores stores) {
    this.client = client;
    this.stores = stores;
  }

  @Override
  public Answers ask(
      Settings settings, Latches latches, Collection<StoreMember> records, Map<String, Pod> pods) {
    Naming naming = settings.naming();
    var statuses = new TreeMap<String, StatusOutcome>();
    Map<String, Endpoint> endpoints = endpoints(settings, pods, statuses);
    statuses.putAll(stores.statuses(endpoints));
    stores.keepOnly(
        "." + naming.peerService() + "." + naming.namespace() + ".svc",
        List.copyOf(endpoints.values()));
    return new Answers(
        statuses,
        endpoints,
        listed(settings, latches, list(latches, statuses, endpoints), records));
  }

  /// Each Pod is asked as it was made, whatever the spec says by now. One whose Secret Kubernetes
  /// does not hand out is put among the `silent`.
  private Map<String, Endpoint> endpoints(
      Settings settings, Map<String, Pod> pods, Map<String, StatusOutcome> silent) {
    var endpoints = new TreeMap<String, Endpoint>();
    var secrets = new Secrets(client, settings);
    for (Pod pod : pods.values()) {
      String address = pod.getStatus() == null ? null : pod.getStatus().getPodIP();
      if (address != null && !address.isEmpty()) {
        String name = pod.getMetadata().getName();
        boolean https = "https".equals(Pods.annotation(pod, Labels.CLIENT_SCHEME));
        try {
          Endpoint.Certificates tls =
              https ? secrets.read(PodTemplate.secret(pod, Plane.CLIENT)) : null;
          endpoints.put(
              name, new Endpoint(address, Naming.CLIENT_PORT, settings.naming().host(name), tls));
        } catch (KubernetesClientException e) {
          silent.put(name, new StatusOutcome.Silent(Refusal.words(e).orElseThrow(() -> e)));
        }
      }
    }
    return endpoints;
  }

  /// The list from one member: the leader by its own word, or else a voter that sees one.
  private Reading<List<ListedMember>> list(
      Latches latches, Map<String, StatusOutcome> statuses, Map<String, Endpoint> endpoints) {
    var candidates = new ArrayList<String>();
    statuses.forEach((name, outcome) -> {
      if (Observer.health(latches, outcome) instanceof Health.Up up
          && !up.learner()
          && !up.leaderId().isEmpty()) {
        candidates.add(up.leaderId().equals(up.memberId()) ? 0 : candidates.size(), name);
      }
    });
    String why = "no reachable voter has a leader";
    for (String name : candidates.subList(0, Math.min(LIST_ATTEMPTS, candidates.size()))) {
      try {
        return new Reading.Known<>(stores.members(Objects.requireNonNull(endpoints.get(name))));
      } catch (StoreException e) {
        why = Objects.requireNonNullElse(e.getMessage(), why);
      }
    }
    return new Reading.Unknown<>(why);
  }

  private Reading<List<Listed>> listed(
      Settings settings,
      Latches latches,
      Reading<List<ListedMember>> list,
      Collection<StoreMember> records) {
    return switch (list) {
      case Reading.Unknown<List<ListedMember>>(var why) -> new Reading.Unknown<>(why);
      case Reading.Known<List<ListedMember>>(var entries) ->
          new Reading.Known<>(
              entries.stream()
                  .map(entry ->
                      new Listed(
                          entry.id(),
                          entry.name(),
                          entry.peerUrls().isEmpty() ? "" : entry.peerUrls().getFirst(),
                          entry.learner(),
                          healthOf(settings, latches, entry, records)))
                  .toList());
    };
  }

  /// Of a member somebody else added: asked where it says clients find it.
  private Health healthOf(
      Settings settings, Latches latches, ListedMember entry, Collection<StoreMember> records) {
    boolean own =
        records.stream()
            .anyMatch(m ->
                entry.id().equals(StatusText.record(m).memberId())
                    || entry.peerUrls().stream()
                        .anyMatch(
                            u -> settings.naming().isPeerUrlOf(m.getMetadata().getName(), u)));
    if (own || entry.clientUrls().isEmpty()) {
      return new Health.Silent("it advertises no client URL");
    }
    try {
      return healthAt(settings, latches, URI.create(entry.clientUrls().getFirst()));
    } catch (IllegalArgumentException e) {
      return new Health.Silent("its client URL is invalid: " + e.getMessage());
    }
  }

  private Health healthAt(Settings settings, Latches latches, URI url) {
    boolean https = "https".equals(url.getScheme());
    var endpoint =
        new Endpoint(
            Objects.requireNonNullElse(url.getHost(), ""),
            url.getPort(),
            Objects.requireNonNullElse(url.getHost(), ""),
            https
                ? new Secrets(client, settings).read(Plane.CLIENT.bundle(settings.naming()))
                : null);
    return Observer.health(
        latches, stores.statuses(Map.of(endpoint.host(), endpoint)).get(endpoint.host()));
  }
}
