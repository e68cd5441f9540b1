package io.kvorum.operator.certificates;

import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/// Issues certificates and rotates them without breaking trust: first members trust both CAs, then
/// they get the new certificate, then the old CA is removed. A kubelet may take minutes to deliver
/// a Secret, so each step waits for proof that the previous one has arrived.
///
/// Applications can give no proof. They get time instead: before the last step, or before the
/// second if the new certificate is held back.
public final class TlsRotationRules {
  private TlsRotationRules() {}

  /// The writes that are due.
  public static Stream<Step> next(Situation s) {
    return steps(s.observed().certificates()).filter(step -> !(step instanceof Step.Wait));
  }

  /// What the certificates need or wait for; empty if they are up to date.
  public static Optional<String> progress(CertificateState state) {
    return steps(state).map(Step::reason).findFirst();
  }

  /// What applications must do, and by when; empty unless two CAs overlap. The cluster is ready
  /// meanwhile.
  public static Optional<String> overlap(CertificateState state) {
    return overlaps(state)
        .flatMap(overlap ->
            switch (overlap) {
              case CertificateState.Overlap.Running(Instant until, boolean addsNames) ->
                  Stream.of(
                      "applications have until %s to load the new CA and a client certificate from it; then members present a certificate of the new CA%s, and stop trusting the old one"
                          .formatted(until, addsNames ? " with the new names" : ""));
              case CertificateState.Overlap.Retaining(Instant until) ->
                  Stream.of(
                      "applications have until %s to load a client certificate from the new CA; then members stop trusting the old one"
                          .formatted(until));
              case CertificateState.Overlap.None(), CertificateState.Overlap.Due() ->
                  Stream.<String>empty();
            })
        .map(what ->
            Plane.CLIENT.about(what + "; to end this sooner, lower spec.tls.client.caOverlap"))
        .findFirst();
  }

  /// The warning while members hold back a new CA's certificate, which locks some applications out.
  public static Optional<String> heldBack(TlsSpec.Client spec, CertificateState state) {
    return spec.newIssuer() == TlsSpec.NewIssuer.HOLD_BACK
            && overlaps(state).anyMatch(CertificateState.Overlap.Running.class::isInstance)
        ? Optional.of(
            Plane.CLIENT.about(
                "members hold back the certificate of a new CA, so applications that trust only that CA cannot connect; to present it now, set newIssuer to Serve"))
        : Optional.empty();
  }

  private static Stream<CertificateState.Overlap> overlaps(CertificateState state) {
    return state.planes().stream()
        .flatMap(each -> Stream.ofNullable(each.bundle()))
        .map(CertificateState.Bundle::overlap);
  }

  /// What the user has to fix: a source that cannot be used, or a write that Kubernetes rejects.
  public static Optional<String> fault(ObservedState observed) {
    return Optional.ofNullable(observed.certificates().fault())
        .or(() ->
            steps(observed.certificates())
                .flatMap(step ->
                    Optional.ofNullable(observed.rejected().steps().get(step))
                        .map(rejection -> step.reason() + ": " + rejection.why())
                        .stream())
                .findFirst());
  }

  private static Stream<Step> steps(CertificateState state) {
    return state.planes().stream().flatMap(TlsRotationRules::steps);
  }

  private static Stream<Step> steps(CertificateState.OfPlane state) {
    Plane plane = state.plane();
    CertificateState.Bundle bundle = state.bundle();
    return switch (state.source()) {
      case NEEDS_AUTHORITY ->
          write(plane, Step.CertificateChange.ISSUE_AUTHORITY, "updating the Secret of the CA");
      case NEEDS_CERTIFICATE ->
          write(
              plane,
              Step.CertificateChange.ISSUE_CERTIFICATE,
              "updating the Secret of the members' certificate");
      case NEEDS_REQUEST ->
          write(
              plane,
              Step.CertificateChange.REQUEST_CERTIFICATE,
              "asking cert-manager for a certificate");
      case BEING_ISSUED ->
          Stream.of(new Step.Wait(plane.about("cert-manager has not issued the certificate yet")));
      case READY ->
          bundle == null
              ? write(
                  plane, Step.CertificateChange.COPY_SOURCE, "giving the members their certificate")
              : Stream.concat(
                  bundle.applicationSecretIsCurrent() || !bundle.trustsSource()
                      ? Stream.empty()
                      : write(
                          plane,
                          Step.CertificateChange.UPDATE_APPLICATION_SECRET,
                          "updating the Secret for applications"),
                  rotate(plane, bundle));
    };
  }

  private static Stream<Step> rotate(Plane plane, CertificateState.Bundle bundle) {
    if (!bundle.trustsSource()) {
      return write(
          plane,
          Step.CertificateChange.TRUST_NEW_AUTHORITY,
          "distributing the new CA to the members");
    }
    if (bundle.overlap() instanceof CertificateState.Overlap.Running) {
      return Stream.empty();
    }
    if (!bundle.behind().isEmpty()) {
      String reason =
          plane.about(
              "waiting for Pods %s to %s"
                  .formatted(
                      String.join(", ", bundle.behind()),
                      bundle.showsSource() ? "present the new certificate" : "trust the new CA"));
      return Stream.concat(
          bundle.unrefreshed().stream().map(member -> new Step.RefreshMount(member, plane, reason)),
          Stream.of(new Step.Wait(reason)));
    }
    if (bundle.overlap() instanceof CertificateState.Overlap.Due) {
      return write(
          plane,
          Step.CertificateChange.BEGIN_OVERLAP,
          "members trust both CAs; applications must load the new one within spec.tls.client.caOverlap");
    }
    if (!bundle.showsSource()) {
      return write(
          plane,
          Step.CertificateChange.USE_NEW_CERTIFICATE,
          "distributing the new certificate to the members");
    }
    return bundle.equalsSource() || bundle.overlap() instanceof CertificateState.Overlap.Retaining
        ? Stream.empty()
        : write(plane, Step.CertificateChange.COPY_SOURCE, "completing the members' Secret");
  }

  private static Stream<Step> write(Plane plane, Step.CertificateChange change, String reason) {
    return Stream.of(new Step.UpdateCertificates(plane, change, plane.about(reason)));
  }
}
