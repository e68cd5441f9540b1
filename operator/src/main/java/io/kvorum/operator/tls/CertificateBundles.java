package io.kvorum.operator.tls;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.TlsPlaneSpec;
import io.kvorum.operator.pods.ApiRejection;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.Plane;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Maintains the Secrets that one cluster's members mount. An invalid source is never copied, so
/// the members keep their current certificates.
public final class CertificateBundles {

  /// How long a result is reused. Secrets are not cached, and reconciliations can be only
  /// milliseconds apart.
  private static final Duration CACHE_TTL = Duration.ofSeconds(3);

  /// How long a result is reused when there is no fault and no rotation.
  private static final Duration STABLE_CACHE_TTL = Duration.ofSeconds(10);

  /// How long cert-manager may take before the delay is reported as a fault.
  private static final Duration ISSUING = Duration.ofSeconds(45);

  private final KubernetesClient client;

  /// The last check: its cluster and spec, when those last changed, when it ran, and its result.
  private List<Object> subject = List.of();

  private Instant since = Instant.EPOCH;
  private Instant lastChecked = Instant.EPOCH;
  private TlsState found = TlsState.NONE;

  public CertificateBundles(KubernetesClient client) {
    this.client = client;
  }

  /// Performs the next step for each plane, unless the cluster is paused. A failure is returned
  /// instead of thrown, so that member repairs continue.
  public TlsState keep(ClusterSettings settings, List<Pod> pods, Instant now) {
    List<Object> asked = List.of(settings.uid(), settings.spec());
    if (!asked.equals(subject)) {
      since = now;
    } else if (Duration.between(lastChecked, now).abs().compareTo(cacheTtl()) < 0) {
      return found;
    }
    var secrets = new Secrets(client, settings);
    lastChecked = now;
    try {
      found =
          Stream.of(Plane.values())
              .map(plane -> new Pass(settings, secrets, plane, pods).run())
              .reduce(TlsState.NONE, TlsState::and);
    } catch (KubernetesClientException e) {
      // A transient error, or a conflict with another operator. Keep the previous result.
      if (!asked.equals(subject)) {
        found =
            new TlsState(
                "", "cannot read the Secrets: " + ApiRejection.message(e), false, "", Map.of());
      }
    }
    subject = asked;
    return found;
  }

  private Duration cacheTtl() {
    return found.fault().isEmpty() && found.waiting().isEmpty() ? STABLE_CACHE_TTL : CACHE_TTL;
  }

  /// One check of one plane.
  private final class Pass {

    private final ClusterSettings settings;
    private final Secrets secrets;
    private final Plane plane;
    private final List<Pod> pods;

    /// The bundle, once it is known to be usable.
    private @Nullable Certificates bundle;

    private Map<Plane, Instant> expiry = Map.of();

    Pass(ClusterSettings settings, Secrets secrets, Plane plane, List<Pod> pods) {
      this.settings = settings;
      this.secrets = secrets;
      this.plane = plane;
      this.pods = pods;
    }

    TlsState run() {
      TlsPlaneSpec spec = settings.tls(plane);
      if (spec == null) {
        return plane == Plane.PEER ? TlsState.bySpec(settings, pods) : TlsState.NONE;
      }
      try {
        Certificates stored = secrets.readOwn(plane.bundle(settings.naming()));
        use(stored);
        return Boolean.TRUE.equals(settings.spec().paused())
            ? result(pods.isEmpty() ? "" : fault(stored, List.of()), "")
            : result("", advance(spec));
      } catch (GeneralSecurityException e) {
        return result(String.valueOf(e.getMessage()), "");
      } catch (KubernetesClientException e) {
        return result(withAdvice(ApiRejection.messageOf(e).orElseThrow(() -> e)), "");
      }
    }

    /// Adds advice to a permission error. The administrator may have withheld access to Secrets and
    /// Certificates on purpose.
    private String withAdvice(String refusal) {
      return refusal.matches(".* cannot \\w+ resource .*")
          ? refusal
              + "; grant the operator this permission (see the chart's rbac values), or use"
              + " another certificate source"
          : refusal;
    }

    private TlsState result(String fault, String waiting) {
      String field = "spec.tls." + plane.text() + ": ";
      boolean usable = bundle != null && fault(bundle, List.of()).isEmpty();
      return new TlsState(
          fault.isEmpty() ? "" : field + fault,
          waiting.isEmpty() ? "" : field + waiting,
          usable,
          bundle == null ? "" : bundle.pem("ca.crt"),
          expiry);
    }

    private void use(Certificates stored) {
      expiry = CertificateCheck.expiry(stored).map(end -> Map.of(plane, end)).orElse(Map.of());
      if (stored.equals(bundle) || CertificateCheck.fault(stored, false, List.of()).isEmpty()) {
        bundle = stored;
      }
    }

    private String fault(Certificates certificates, List<String> hosts) {
      return CertificateCheck.fault(certificates, settings.asksForCertificates(plane), hosts);
    }

    /// Performs the next write, and returns what the rotation is waiting for.
    private String advance(TlsPlaneSpec spec) throws GeneralSecurityException {
      Certificates source = source(spec);
      if (spec.issuerRef() != null && source.pem("tls.crt").isEmpty()) {
        String words =
            "cert-manager has not issued the certificate yet; see kubectl describe certificate "
                + source.secret();
        if (lastChecked.isBefore(since.plus(ISSUING))) {
          return words;
        }
        throw new CertificateException(words);
      }
      // Skip terminating Pods. They never restart, and on a lost node they never disappear.
      List<Pod> staying = pods.stream().filter(pod -> !pod.isMarkedForDeletion()).toList();
      String fault =
          fault(
              source,
              staying.stream()
                  .map(pod -> settings.naming().host(pod.getMetadata().getName()))
                  .sorted()
                  .toList());
      if (!fault.isEmpty()) {
        throw new CertificateException(fault);
      }
      Rotation next =
          bundle == null
              ? new Rotation(source, "")
              : Rotation.next(bundle, source, new Handshakes(plane, staying));
      if (!next.waiting().isEmpty() && next.bundle().equals(bundle)) {
        staying.forEach(pod -> triggerSecretSync(pod, next.bundle()));
      }
      write(next.bundle());
      if (plane == Plane.CLIENT && spec.secretRef() == null && spec.issuerRef() == null) {
        keepApplication(next.bundle(), source);
      }
      return next.waiting();
    }

    /// The kubelet takes up to 90 seconds to sync a changed Secret, but syncs immediately when the
    /// Pod changes.
    private void triggerSecretSync(Pod pod, Certificates awaited) {
      String key = Labels.AWAITED_BUNDLE + plane.text();
      String version =
          Integer.toHexString(Objects.hash(awaited.pem("ca.crt"), awaited.pem("tls.crt")));
      if (version.equals(pod.getMetadata().getAnnotations().get(key))) {
        return;
      }
      try {
        client
            .resource(pod)
            .patch(
                PatchContext.of(PatchType.JSON_MERGE),
                "{\"metadata\":{\"annotations\":{\"%s\":\"%s\"}}}".formatted(key, version));
      } catch (KubernetesClientException _) {
        // The kubelet still syncs the files, only later.
      }
    }

    /// Rotates the applications' certificate in step with that of the members.
    private void keepApplication(Certificates members, Certificates source)
        throws GeneralSecurityException {
      Certificates app = own("app");
      if (!app.missing().isEmpty() || members.pem("tls.crt").equals(source.pem("tls.crt"))) {
        app = OperatorCa.of(own("ca"), lastChecked).issue(app, "app", List.of());
      }
      secrets.write(app.with("ca.crt", members.pem("ca.crt")));
    }

    private void write(Certificates content) throws CertificateException {
      use(secrets.write(new Certificates(plane.bundle(settings.naming()), content.pems())));
    }

    private Certificates source(TlsPlaneSpec spec) throws GeneralSecurityException {
      if (spec.secretRef() != null) {
        return secrets.read(Objects.requireNonNull(spec.secretRef().name()));
      }
      if (spec.issuerRef() != null) {
        Certificates issued = own("cert-manager");
        CertManagerRequest.ask(client, settings, plane, spec.issuerRef(), issued.secret());
        return issued;
      }
      OperatorCa authority = OperatorCa.of(own("ca"), lastChecked);
      secrets.write(authority.own());
      return secrets.write(
          authority.issue(own("members"), plane.commonName(), plane.hosts(settings.naming())));
    }

    private Certificates own(String what) throws CertificateException {
      return secrets.readOwn(plane.secret(settings.naming(), what));
    }
  }
}
