package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The certificates of a [ClusterSimulation]. A CA is a number, and a certificate is the number of
/// its CA. Kubelets deliver the bundle late, each at its own time.
///
/// Invariant: any two running members trust each other, and so do each of them and each
/// application. With another issuer, members admit its former clients for the overlap, and serve
/// its current ones as soon as the cluster is ready.
final class FakeCertificates {
  private static final int NONE = 0;

  /// The overlap. One application has a slow kubelet, and one loads its files only when it
  /// restarts.
  private static final Duration OVERLAP = Duration.ofMinutes(4);

  private static final List<Duration> RELOADS =
      List.of(Duration.ofSeconds(80), Duration.ofMinutes(3));

  private record Bundle(Set<Integer> trusted, int shown) {}

  /// What a Pod has, and when it next gets the bundle.
  private record Mount(Bundle bundle, Instant next) {}

  private final FakeKubernetes kubernetes;
  private final Map<String, Mount> mounts = new HashMap<>();
  private final Map<String, Bundle> refreshed = new HashMap<>();
  private int authorities;
  private int authority;
  private int certificate;
  private @Nullable Bundle bundle;
  private @Nullable Bundle applicationSecret;
  private @Nullable Instant overlapSince;
  private final Map<Duration, Mount> applications = new HashMap<>();
  private Instant now = Instant.EPOCH;

  /// Without it the cluster has no TLS.
  boolean inUse;

  /// Only the client plane has applications.
  Plane plane = Plane.PEER;

  /// Whether the source is the Secret of another issuer, who also makes the applications' files.
  private boolean hasIssuer;

  /// Until when the clients of each CA that the issuer has replaced must be admitted.
  private final Map<Integer, Instant> formerClients = new HashMap<>();

  FakeCertificates(FakeKubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  /// The client plane gets the source `Secret`, or its issuer gives its CA a new key.
  void changeIssuer() {
    if (bundle != null) {
      formerClients.put(bundle.shown(), now.plus(OVERLAP));
    }
    hasIssuer = true;
    applicationSecret = null;
    authority = ++authorities;
    certificate = authority;
    kubernetes.stateVersion++;
  }

  /// Checks that applications with the issuer's current files can connect.
  void requireCurrentFilesWork() {
    if (hasIssuer) {
      assertThat(running())
          .as("the members serve applications with the current files of CA %d", authority)
          .allMatch(one -> one.shown() == authority && one.trusted().contains(authority));
    }
  }

  void deleteAuthority() {
    if (hasIssuer) {
      return;
    }
    authority = NONE;
    kubernetes.stateVersion++;
  }

  void loseOverlapNote() {
    overlapSince = null;
    kubernetes.stateVersion++;
  }

  boolean isSettled() {
    return authority != NONE && source().equals(bundle);
  }

  private Bundle source() {
    return new Bundle(Set.of(authority), authority);
  }

  void tick(Instant now) {
    this.now = now;
    Bundle current = bundle;
    if (current == null) {
      return;
    }
    kubernetes.pods.forEach((name, pod) ->
        mounts.compute(
            pod.uid,
            (_, old) ->
                old != null && pod.running && now.isBefore(old.next())
                    ? old
                    : new Mount(
                        current,
                        now.plusSeconds(30 + Math.floorMod(pod.uid.hashCode() * 17, 60)))));
    if (hasIssuer) {
      formerClients.values().removeIf(until -> !now.isBefore(until));
      assertThat(current.trusted())
          .as("the members admit the clients of former CAs")
          .containsAll(formerClients.keySet());
      return;
    }
    List<Bundle> running = running();
    assertThat(
            running.stream()
                .allMatch(one ->
                    running.stream().allMatch(other -> one.trusted().contains(other.shown()))))
        .as("members trust each other: %s", running)
        .isTrue();
    Bundle secret = applicationSecret;
    if (secret != null) {
      for (Duration reload : RELOADS) {
        Bundle loaded =
            applications
                .merge(
                    reload,
                    new Mount(secret, now.plus(reload)),
                    (old, next) -> now.isBefore(old.next()) ? old : next)
                .bundle();
        assertThat(running)
            .as("the members and the application with %s trust each other", loaded)
            .allMatch(one ->
                one.trusted().contains(loaded.shown()) && loaded.trusted().contains(one.shown()));
      }
    }
  }

  private List<Bundle> running() {
    return kubernetes.pods.values().stream()
        .filter(pod -> pod.running)
        .map(pod -> Objects.requireNonNull(mounts.get(pod.uid)).bundle())
        .toList();
  }

  CertificateState observe() {
    if (!inUse) {
      return CertificateState.NONE;
    }
    CertificateState.Source source =
        authority == NONE
            ? CertificateState.Source.NEEDS_AUTHORITY
            : certificate != authority
                ? CertificateState.Source.NEEDS_CERTIFICATE
                : CertificateState.Source.READY;
    return new CertificateState(
        List.of(
            new CertificateState.OfPlane(
                plane,
                source,
                source == CertificateState.Source.READY && bundle != null
                    ? compare(bundle)
                    : null)),
        null,
        bundle != null,
        "",
        Map.of());
  }

  private CertificateState.Bundle compare(Bundle stored) {
    boolean shows = stored.shown() == authority;
    boolean equal = stored.equals(source());
    // Nobody presents another issuer's certificate to the members before they do.
    boolean waits = hasIssuer ? shows : !equal;
    List<String> behind =
        kubernetes.pods.entrySet().stream()
            .filter(named -> waits && !named.getValue().terminating && named.getValue().mounted)
            .filter(named -> {
              Mount mount = mounts.get(named.getValue().uid);
              return mount == null
                  || (!named.getValue().running && !hasIssuer)
                  || (shows
                      ? mount.bundle().shown() != authority
                      : !mount.bundle().trusted().contains(authority));
            })
            .map(Map.Entry::getKey)
            .toList();
    return new CertificateState.Bundle(
        stored.trusted().contains(authority),
        shows,
        equal,
        behind,
        behind.stream().filter(name -> !stored.equals(refreshed.get(name))).toList(),
        plane == Plane.PEER || hasIssuer || application(stored).equals(applicationSecret),
        overlap(stored));
  }

  private boolean hasBegun(Bundle stored) {
    return overlapSince != null
        && applicationSecret != null
        && stored.trusted().contains(authority)
        && applicationSecret.trusted().equals(stored.trusted());
  }

  private Bundle application(Bundle stored) {
    return new Bundle(
        stored.trusted(),
        applicationSecret == null || stored.shown() == authority
            ? authority
            : applicationSecret.shown());
  }

  private CertificateState.Overlap overlap(Bundle stored) {
    if (hasIssuer) {
      return overlapSince != null
              && now.isBefore(overlapSince.plus(OVERLAP))
              && !stored.equals(source())
          ? new CertificateState.Overlap.Retaining(overlapSince.plus(OVERLAP))
          : new CertificateState.Overlap.None();
    }
    if (plane == Plane.PEER || stored.shown() == authority) {
      return new CertificateState.Overlap.None();
    }
    if (!hasBegun(stored)) {
      return new CertificateState.Overlap.Due();
    }
    Instant until = Objects.requireNonNull(overlapSince).plus(OVERLAP);
    return now.isBefore(until)
        ? new CertificateState.Overlap.Running(until, false)
        : new CertificateState.Overlap.None();
  }

  /// The Secrets share the StoreState's version, which stands for their optimistic locking.
  void update(Step.CertificateChange change, long version) {
    if (version != kubernetes.stateVersion) {
      throw new FakeStore.Rejected("409 Conflict");
    }
    kubernetes.stateVersion++;
    if (hasIssuer) {
      overlapSince = change == Step.CertificateChange.COPY_SOURCE ? null : now;
    }
    switch (change) {
      case ISSUE_AUTHORITY -> authority = ++authorities;
      case ISSUE_CERTIFICATE -> certificate = authority;
      case TRUST_NEW_AUTHORITY ->
          bundle =
              new Bundle(
                  Stream.concat(
                          Objects.requireNonNull(bundle).trusted().stream(), Stream.of(authority))
                      .collect(Collectors.toSet()),
                  bundle.shown());
      case USE_NEW_CERTIFICATE ->
          bundle = new Bundle(Objects.requireNonNull(bundle).trusted(), authority);
      case COPY_SOURCE -> bundle = source();
      case UPDATE_APPLICATION_SECRET -> {
        applicationSecret = application(Objects.requireNonNull(bundle));
        overlapSince = null;
      }
      case BEGIN_OVERLAP -> {
        applicationSecret = new Bundle(Objects.requireNonNull(bundle).trusted(), authority);
        overlapSince = now;
      }
      case REQUEST_CERTIFICATE -> throw new AssertionError("nothing here calls for " + change);
    }
  }

  /// Only some kubelets hurry when they are asked to.
  void refresh(String member) {
    FakeKubernetes.Pod pod = kubernetes.pods.get(member);
    refreshed.put(member, Objects.requireNonNull(bundle));
    if (pod != null && pod.node % 2 == 0) {
      mounts.computeIfPresent(pod.uid, (_, old) -> new Mount(old.bundle(), Instant.MIN));
    }
  }
}
