package io.kvorum.operator.certificates;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// What the Secrets of one plane should hold. It writes nothing.
///
/// @param membersMayAsk whether a member may still ask clients for certificates, whatever the spec
record PlaneSecrets(
    KubernetesClient client,
    ClusterSettings settings,
    Secrets secrets,
    Plane plane,
    boolean membersMayAsk,
    Instant now) {
  private static final X500Principal APP = new X500Principal("CN=app");

  /// Enough for the slowest kubelet to deliver the members' next certificate.
  private static final Duration BEFORE_EXPIRY = Duration.ofHours(1);

  /// The Secret that members mount, as it is.
  Certificates bundle() throws CertificateException {
    return secrets.readOwn(plane.bundle(settings.naming()));
  }

  /// The operator's CA: the stored one, or a new one if that is missing or due.
  OperatorCa authority() throws GeneralSecurityException {
    return OperatorCa.of(own("ca"), now);
  }

  /// What the bundle is to become.
  Certificates source() throws GeneralSecurityException {
    TlsSpec.Issuance spec = settings.tls(plane);
    ObjectRef given = spec.secretRef();
    if (given != null) {
      return secrets.read(given.name());
    }
    return spec.issuerRef() != null
        ? secrets.readOwn(plane.ofCertManager(settings.naming()))
        : authority()
            .issue(
                own("members"),
                plane.commonName(),
                Stream.concat(
                        settings.dnsNames(plane).stream(), settings.ipAddresses(plane).stream())
                    .toList());
  }

  Certificates copyOfSource() throws GeneralSecurityException {
    Certificates copy = source().in(plane.bundle(settings.naming()));
    return plane == Plane.PEER ? copy : copy.with(PodTemplate.CLIENT_CA, clientAuthorities());
  }

  /// Only a spec that asks for certificates chooses CAs of clients. So no Pod admits the clients of
  /// a CA that nobody chose, whichever settings it starts with.
  private String clientAuthorities() throws GeneralSecurityException {
    if (!settings.asksForCertificates(plane)) {
      return membersMayAsk ? bundle().pem(PodTemplate.CLIENT_CA) : "";
    }
    ObjectRef separate = settings.spec().tls().client().clientCASecretRef();
    if (separate == null) {
      requireAuthorityOfImportedClients();
      return source().pem("ca.crt");
    }
    if (!settings.hasAdminPort()) {
      throw new CertificateException(
          "clientCASecretRef would lock the operator out; it needs the engine Kvorum and peer TLS");
    }
    Certificates given = secrets.read(separate.name());
    if (!given.hasCertificates("ca.crt")) {
      throw new CertificateException(
          "Secret %s of clientCASecretRef has no certificate in ca.crt".formatted(given.secret()));
    }
    return given.pem("ca.crt");
  }

  private void requireAuthorityOfImportedClients() throws GeneralSecurityException {
    BootstrapSpec.Import from = settings.importFrom();
    if (from != null
        && SourceAuthorities.signOnlyServers(
            authorities(source(), "ca.crt"),
            authorities(bundle(), PodTemplate.CLIENT_CA),
            from,
            secrets)) {
      throw new CertificateException(
          "the members would admit every certificate from the CA of the source's servers, but importFrom.certSecretRef is from another; name a Secret with the CA of the clients in clientCASecretRef");
    }
  }

  /// Whether the members admit their own certificate, which then must allow client use.
  boolean admitsOwnCertificate() {
    return settings.asksForCertificates(plane)
        && (plane == Plane.PEER || settings.spec().tls().client().clientCASecretRef() == null);
  }

  /// The keys of the bundle that hold CAs.
  List<String> trustKeys() {
    return plane == Plane.PEER ? List.of("ca.crt") : List.of("ca.crt", PodTemplate.CLIENT_CA);
  }

  /// The CAs under one of those keys; none if it is empty or damaged.
  static List<X509Certificate> authorities(Certificates of, String key)
      throws CertificateException {
    return of.hasCertificates(key) ? of.chain(key) : List.of();
  }

  CertManagerRequest request() {
    return new CertManagerRequest(client, settings, plane, plane.ofCertManager(settings.naming()));
  }

  boolean hasApplicationSecret() {
    return plane == Plane.CLIENT && settings.tls(plane).source() == TlsSpec.Source.OPERATOR;
  }

  /// The applications keep their certificate until the members are known to trust its successor.
  Certificates application() throws GeneralSecurityException {
    return forClient(own("app"), APP);
  }

  Certificates forClient(Certificates stored, X500Principal holder)
      throws GeneralSecurityException {
    boolean mayChange =
        !stored.missing().isEmpty()
            || bundle().pem("tls.crt").equals(source().pem("tls.crt"))
            || overlapSince().isPresent();
    return (mayChange ? authority().issue(stored, holder, List.of()) : stored)
        .with("ca.crt", bundle().pem("ca.crt"));
  }

  /// What an overlap begins with, and where that is noted. If the operator makes no Secret for
  /// applications, it is the bundle.
  Certificates forApplications() throws GeneralSecurityException {
    return hasApplicationSecret()
        ? authority().issue(own("app"), APP, List.of()).with("ca.crt", bundle().pem("ca.crt"))
        : bundle();
  }

  boolean trustsSource() throws GeneralSecurityException {
    for (String key : trustKeys()) {
      if (!authorities(bundle(), key).containsAll(authorities(copyOfSource(), key))) {
        return false;
      }
    }
    return true;
  }

  /// Whether those who accept the bundle's certificate may reject that of the source. A renewed CA
  /// has the same key, so it is no other CA.
  boolean changesAuthority() throws GeneralSecurityException {
    Certificates bundle = bundle();
    Certificates source = source();
    return !bundle.pem("tls.crt").equals(source.pem("tls.crt"))
        && bundle.chain("ca.crt").stream()
            .anyMatch(each ->
                CertificateCheck.isTrustAnchorOf(each, bundle)
                    != CertificateCheck.isTrustAnchorOf(each, source));
  }

  /// Whether the members keep their certificate until applications have had time to load its
  /// successor's CA. Only the operator's own CA gives applications both in time. Another issuer
  /// renews their files together with the members'.
  private boolean holdsBack() throws GeneralSecurityException {
    boolean isChosen =
        plane == Plane.CLIENT
            && settings.spec().tls().client().newIssuer() == TlsSpec.NewIssuer.HOLD_BACK;
    return (hasApplicationSecret() || isChosen)
        && changesAuthority()
        && CertificateCheck.fault(bundle(), admitsOwnCertificate(), List.of()).isEmpty()
        && !locksOperatorOut();
  }

  /// Without an admin port, the operator presents the bundle's certificate as a client.
  private boolean locksOperatorOut() throws CertificateException {
    Certificates bundle = bundle();
    return admitsOwnCertificate()
        && !settings.hasAdminPort()
        && authorities(bundle, PodTemplate.CLIENT_CA).stream()
            .noneMatch(each -> CertificateCheck.isTrustAnchorOf(each, bundle));
  }

  /// Whether a step that brings in a new CA leaves clients of a former one, who get an overlap.
  boolean leavesFormerClients() throws GeneralSecurityException {
    return !holdsBack() && hasFormerClients();
  }

  /// A renewed CA has the same key, so its clients stay trusted.
  private boolean hasFormerClients() throws GeneralSecurityException {
    if (plane == Plane.PEER || !settings.asksForCertificates(plane)) {
      return false;
    }
    List<PublicKey> wanted =
        copyOfSource().chain(PodTemplate.CLIENT_CA).stream()
            .map(X509Certificate::getPublicKey)
            .toList();
    return authorities(bundle(), PodTemplate.CLIENT_CA).stream()
        .anyMatch(each -> !wanted.contains(each.getPublicKey()));
  }

  /// Members need no time, so only the client plane has an overlap. A CA that is only removed has
  /// none either.
  CertificateState.Overlap overlap() throws GeneralSecurityException {
    if (holdsBack()) {
      return overlapBeforeSwitch();
    }
    Optional<Instant> until =
        secrets.overlapSince(bundle().secret()).map(this::endOfOverlap).filter(now::isBefore);
    return until.isPresent() && hasFormerClients()
        ? new CertificateState.Overlap.Retaining(until.get())
        : new CertificateState.Overlap.None();
  }

  private Instant endOfOverlap(Instant since) {
    return since.plus(GoDuration.parse(settings.spec().tls().client().caOverlap()));
  }

  /// The old CA's key may be gone, so this overlap cannot outlast the members' certificate.
  private CertificateState.Overlap overlapBeforeSwitch() throws GeneralSecurityException {
    Optional<Instant> since = overlapSince();
    if (since.isEmpty()) {
      return new CertificateState.Overlap.Due();
    }
    Instant until =
        Collections.min(
            List.of(
                endOfOverlap(since.get()),
                CertificateCheck.expiry(bundle()).orElse(now).minus(BEFORE_EXPIRY)));
    return now.isBefore(until)
        ? new CertificateState.Overlap.Running(until, !names(bundle()).containsAll(names(source())))
        : new CertificateState.Overlap.None();
  }

  private Optional<Instant> overlapSince() throws GeneralSecurityException {
    Certificates noted = hasApplicationSecret() ? own("app") : bundle();
    return trustsSource() && noted.pem("ca.crt").equals(bundle().pem("ca.crt"))
        ? secrets.overlapSince(noted.secret())
        : Optional.empty();
  }

  private static Set<String> names(Certificates of) throws CertificateException {
    return OperatorCa.names(of.chain("tls.crt").getFirst());
  }

  @Nullable MetadataSpec applicationMetadata() {
    return hasApplicationSecret()
        ? settings.spec().tls().client().applicationSecretMetadata()
        : null;
  }

  /// The annotation of a Pod whose kubelet was asked to deliver the present bundle.
  Map.Entry<String, String> refreshed() throws CertificateException {
    return Map.entry(
        Labels.AWAITED_BUNDLE + plane.text(),
        Integer.toHexString(Objects.hash(bundle().pem("ca.crt"), bundle().pem("tls.crt"))));
  }

  private Certificates own(String what) throws CertificateException {
    return secrets.readOwn(plane.secret(settings.naming(), what));
  }
}
