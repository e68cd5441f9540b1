package io.kvorum.operator.certificates;

import com.google.common.collect.Comparators;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.kubernetes.ApiOutage;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// Observes the certificates of one cluster. A source that cannot be used is a fault, and gets no
/// steps, so the members keep their current certificates.
public final class CertificateObserver {
  /// How long a certificate from the operator's CA is valid.
  static final Duration LEAF_VALIDITY = Duration.ofDays(90);

  /// How long a result is reused. Secrets are not cached, and reconciliations can be only
  /// milliseconds apart.
  private static final Duration CACHE_TTL = Duration.ofSeconds(3);

  /// How long a result is reused when there is no fault and no rotation.
  private static final Duration STABLE_CACHE_TTL = Duration.ofSeconds(10);

  /// Beyond 40 clusters that time grows, so that together they cause four checks a second.
  private static final Duration STABLE_CACHE_TTL_PER_CLUSTER = Duration.ofMillis(250);

  private final KubernetesClient client;
  private final IntSupplier clusters;

  /// The last check: its spec, when it ran, what it read, and its result.
  private @Nullable StoreClusterSpec spec;

  private Instant lastChecked = Instant.EPOCH;
  private volatile @Nullable Secrets secrets;
  private CertificateState found = CertificateState.NONE;
  private volatile boolean membersMayAsk = true;

  /// The certificate for clients that no member was seen to lack.
  private @Nullable String arrived;

  /// @param clusters how many the operator manages
  public CertificateObserver(KubernetesClient client, IntSupplier clusters) {
    this.clusters = clusters;
    this.client = client;
  }

  /// A failure is returned instead of thrown, so that member repairs continue.
  public CertificateState observe(ClusterSettings settings, List<Pod> pods, Instant now) {
    boolean edited = !settings.spec().equals(spec);
    if (!edited
        && secrets != null
        && Duration.between(lastChecked, now).abs().compareTo(cacheTtl()) < 0) {
      return found;
    }
    var read = new Secrets(client, settings);
    spec = settings.spec();
    lastChecked = now;
    secrets = read;
    // A member without a Pod may get the settings of an earlier spec.
    membersMayAsk =
        pods.stream().filter(pod -> !pod.isMarkedForDeletion()).count()
                < settings.desired().replicas()
            || pods.stream().anyMatch(MemberArguments::asksClientsForCertificates);
    try {
      found =
          Stream.of(Plane.values())
              .filter(settings::encrypts)
              .map(plane ->
                  observe(
                      new PlaneSecrets(client, settings, read, plane, membersMayAsk, now), pods))
              .reduce(bySpec(settings, pods), CertificateState::and)
              .withSharedAuthority(sharedAuthority(settings, read));
    } catch (ApiOutage e) {
      // The last result is not about these Secrets.
      spec = null;
      throw e;
    } catch (KubernetesClientException e) {
      // The error is transient. What was usable still is, but no step may rest on it.
      found =
          edited
              ? CertificateState.broken("cannot read the Secrets: " + ApiRejection.message(e))
              : new CertificateState(
                  List.of(),
                  found.fault(),
                  found.usable(),
                  found.authorities(),
                  found.expiries(),
                  found.sharedAuthority());
    } catch (RuntimeException e) {
      found = CertificateState.broken("cannot read the certificates: " + e);
    }
    return found;
  }

  /// It reads the bundles, so it sees what members trust, whichever source that came from.
  private static @Nullable String sharedAuthority(ClusterSettings settings, Secrets read) {
    if (!settings.encrypts(Plane.PEER) || !settings.encrypts(Plane.CLIENT)) {
      return null;
    }
    try {
      return CertificateCheck.sharedAuthority(
              read.read(Plane.PEER.bundle(settings.naming())),
              read.read(Plane.CLIENT.bundle(settings.naming())))
          .map(authority -> authority.getSubjectX500Principal().getName())
          .orElse(null);
    } catch (KubernetesClientException _) {
      // The check of the plane has met the same error, and reports it.
      return null;
    }
  }

  /// The Secrets as the last check read them. Any thread may call it.
  public Secrets secrets(ClusterSettings settings) {
    return Objects.requireNonNullElseGet(secrets, () -> new Secrets(client, settings));
  }

  /// Makes the next check read the Secrets again.
  public void invalidate() {
    secrets = null;
  }

  /// The Secrets as the last check read them, for a step to write. The next check reads them again.
  public CertificateSteps steps(ClusterSettings settings) {
    Secrets read = Objects.requireNonNull(secrets);
    invalidate();
    return new CertificateSteps(
        plane -> new PlaneSecrets(client, settings, read, plane, membersMayAsk, lastChecked));
  }

  /// The TLS files of a client: the CAs and, if the operator has the CA's key, a certificate. Any
  /// thread may call it.
  ///
  /// @param holder the certificate's subject; null for no certificate
  /// @throws GeneralSecurityException if the cluster's own certificates are not there yet
  public Map<String, String> forClient(
      ClusterSettings settings, Certificates stored, @Nullable X500Principal holder, Instant now)
      throws GeneralSecurityException {
    var of =
        new PlaneSecrets(client, settings, secrets(settings), Plane.CLIENT, membersMayAsk, now);
    boolean issues = holder != null && of.hasApplicationSecret();
    if (!of.bundle().missing().isEmpty()
        || (issues && !of.secrets().isStored(of.authority().own(), null))) {
      throw new CertificateException("the cluster's certificates are not ready");
    }
    if (holder == null || !issues) {
      return Map.of("ca.crt", of.bundle().pem("ca.crt"));
    }
    try {
      return of.forClient(stored, holder).pems();
    } catch (CertificateException _) {
      // Somebody has damaged the client's Secret.
      return of.forClient(new Certificates(stored.secret(), Map.of()), holder).pems();
    }
  }

  /// The state that can be derived without reading any Secret.
  public static CertificateState bySpec(ClusterSettings settings, List<Pod> pods) {
    return !settings.encrypts(Plane.PEER)
            && pods.stream().anyMatch(MemberArguments::encryptsToPeers)
        ? CertificateState.broken(
            Plane.PEER.about(
                "peer TLS is already enabled and cannot be turned off; restore the previous spec.tls.peer"))
        : CertificateState.NONE;
  }

  /// The time until the Secrets are read again. They are not watched, so that needs a pass.
  public Duration untilNextCheck(Instant now) {
    return cacheTtl().minus(Duration.between(lastChecked, now).abs());
  }

  private Duration cacheTtl() {
    return found.fault() == null && TlsRotationRules.progress(found).isEmpty()
        ? Comparators.max(
            STABLE_CACHE_TTL, STABLE_CACHE_TTL_PER_CLUSTER.multipliedBy(clusters.getAsInt()))
        : CACHE_TTL;
  }

  private CertificateState observe(PlaneSecrets of, List<Pod> pods) {
    Certificates bundle = new Certificates("", Map.of());
    List<CertificateState.OfPlane> planes = List.of();
    String fault;
    try {
      bundle = of.bundle();
      if (of.settings().spec().paused()) {
        fault = pods.isEmpty() ? null : fault(of, bundle, List.of()).orElse(null);
      } else {
        // Terminating Pods never restart, and on a lost node they never disappear.
        planes =
            List.of(compare(of, pods.stream().filter(pod -> !pod.isMarkedForDeletion()).toList()));
        fault = null;
      }
    } catch (GeneralSecurityException e) {
      fault = String.valueOf(e.getMessage());
    } catch (KubernetesClientException e) {
      fault = CertificateSteps.rejection(e);
    }
    return new CertificateState(
        planes,
        fault == null ? null : of.plane().about(fault),
        fault(of, bundle, List.of()).isEmpty()
            && (!of.settings().asksForCertificates(of.plane())
                || of.trustKeys().stream().allMatch(bundle::hasCertificates)),
        bundle.pem("ca.crt"),
        CertificateCheck.expiry(bundle).map(end -> Map.of(of.plane(), end)).orElse(Map.of()));
  }

  private static Optional<String> fault(
      PlaneSecrets of, Certificates certificates, List<String> hosts) {
    return CertificateCheck.fault(certificates, of.admitsOwnCertificate(), hosts);
  }

  private CertificateState.OfPlane compare(PlaneSecrets of, List<Pod> pods)
      throws GeneralSecurityException {
    CertificateState.Source source = source(of);
    if (source != CertificateState.Source.READY) {
      return new CertificateState.OfPlane(of.plane(), source, null);
    }
    Optional<String> fault =
        fault(
            of,
            of.source(),
            pods.stream()
                .map(pod -> of.settings().naming().host(pod.getMetadata().getName()))
                .sorted()
                .toList());
    if (fault.isPresent()) {
      throw new CertificateException(fault.get());
    }
    Certificates wanted = of.copyOfSource();
    boolean isIntact = CertificateCheck.fault(of.bundle(), false, List.of()).isEmpty();
    return new CertificateState.OfPlane(
        of.plane(), source, isIntact ? bundle(of, wanted, pods) : null);
  }

  private CertificateState.Source source(PlaneSecrets of) throws GeneralSecurityException {
    TlsSpec.Source source = of.settings().tls(of.plane()).source();
    if (source == TlsSpec.Source.OPERATOR) {
      if (!of.secrets().isStored(of.authority().own(), null)) {
        return CertificateState.Source.NEEDS_AUTHORITY;
      }
      return of.secrets().isStored(of.source(), null)
          ? CertificateState.Source.READY
          : CertificateState.Source.NEEDS_CERTIFICATE;
    }
    if (source == TlsSpec.Source.CERT_MANAGER) {
      boolean issued = !of.source().pem("tls.crt").isEmpty();
      if (!of.request().isCurrent()) {
        return CertificateState.Source.NEEDS_REQUEST;
      }
      return issued ? CertificateState.Source.READY : CertificateState.Source.BEING_ISSUED;
    }
    return CertificateState.Source.READY;
  }

  private CertificateState.Bundle bundle(PlaneSecrets of, Certificates source, List<Pod> pods)
      throws GeneralSecurityException {
    Certificates bundle = of.bundle();
    boolean trusts = of.trustsSource();
    boolean shows = bundle.pem("tls.crt").equals(source.pem("tls.crt"));
    CertificateState.Overlap overlap = of.overlap();
    List<String> behind =
        trusts && !(overlap instanceof CertificateState.Overlap.Running)
            ? behind(of, overlap, new Handshakes(of.plane(), pods))
            : List.of();
    Map.Entry<String, String> refreshed = of.refreshed();
    return new CertificateState.Bundle(
        trusts,
        shows,
        of.secrets().isStored(source, null),
        behind,
        pods.stream()
            .map(Pod::getMetadata)
            .filter(pod ->
                behind.contains(pod.getName())
                    && !pod.getAnnotations().entrySet().contains(refreshed))
            .map(ObjectMeta::getName)
            .toList(),
        !of.hasApplicationSecret()
            || of.secrets().isStored(of.application(), of.applicationMetadata()),
        overlap);
  }

  /// A renewal under the same CA does not wait. Otherwise one unreachable member could let all
  /// certificates expire.
  private List<String> behind(PlaneSecrets of, CertificateState.Overlap overlap, Handshakes members)
      throws GeneralSecurityException {
    Certificates bundle = of.bundle();
    Certificates source = of.source();
    if (!bundle.pem("tls.crt").equals(source.pem("tls.crt"))) {
      return of.changesAuthority() && needsTrustFirst(of, members.pods())
          ? members.notAccepting(source)
          : List.of();
    }
    boolean isRetaining = overlap instanceof CertificateState.Overlap.Retaining;
    if (!isRetaining && !source.chain("ca.crt").containsAll(bundle.chain("ca.crt"))) {
      return members.notShowing(source);
    }
    // Clients need a new name or issuer as soon as the cluster is Ready. The members are asked only
    // until they have it.
    if (of.plane() == Plane.PEER || source.pem("tls.crt").equals(arrived)) {
      return List.of();
    }
    List<String> behind =
        isRetaining ? members.showingAnother(source) : members.showingOtherNames(source);
    arrived = behind.isEmpty() ? source.pem("tls.crt") : null;
    return behind;
  }

  /// Whether the next step has somebody present a certificate of the new CA to the members: a peer,
  /// an application, or the operator at a member without an admin port.
  private static boolean needsTrustFirst(PlaneSecrets of, List<Pod> pods) {
    return of.plane() == Plane.PEER
        || of.hasApplicationSecret()
        || pods.stream()
            .filter(pod -> !MemberArguments.hasAdminPort(pod))
            .anyMatch(pod ->
                of.admitsOwnCertificate() || MemberArguments.asksClientsForCertificates(pod));
  }
}
