package io.kvorum.operator.certificates;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.RecentWrites;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.net.HttpURLConnection;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Performs the steps of [TlsRotationRules]. A Secret is written only if it is still as observed.
public final class CertificateSteps {
  private final Function<Plane, PlaneSecrets> planes;

  CertificateSteps(Function<Plane, PlaneSecrets> planes) {
    this.planes = planes;
  }

  public StepOutcome perform(Step.UpdateCertificates step) {
    PlaneSecrets of = planes.apply(step.plane());
    try {
      switch (step.change()) {
        case ISSUE_AUTHORITY -> write(of, of.authority().own(), null);
        case ISSUE_CERTIFICATE -> write(of, of.source(), null);
        case REQUEST_CERTIFICATE -> request(of.request());
        case TRUST_NEW_AUTHORITY -> writeBundle(of, trustingBoth(of), of.leavesFormerClients());
        case BEGIN_OVERLAP -> beginOverlap(of);
        case USE_NEW_CERTIFICATE ->
            writeBundle(
                of,
                of.bundle()
                    .with("tls.crt", of.source().pem("tls.crt"))
                    .with("tls.key", of.source().pem("tls.key")),
                of.changesAuthority() && of.leavesFormerClients());
        case COPY_SOURCE -> write(of, of.copyOfSource(), null);
        case UPDATE_APPLICATION_SECRET -> write(of, of.application(), of.applicationMetadata());
      }
      return new StepOutcome.Applied();
    } catch (GeneralSecurityException e) {
      return new StepOutcome.Rejected(String.valueOf(e.getMessage()));
    } catch (KubernetesClientException e) {
      return new StepOutcome.Rejected(rejection(e));
    }
  }

  /// The kubelet delivers changed Secrets at once when the Pod changes.
  public StepOutcome perform(Step.RefreshMount step, RecentWrites recent) {
    PlaneSecrets of = planes.apply(step.plane());
    try {
      recent.wrote(
          of.client()
              .pods()
              .inNamespace(of.settings().naming().namespace())
              .withName(step.member())
              .patch(
                  KubernetesClients.patch(PatchType.JSON_MERGE),
                  Serialization.asJson(
                      Map.of("metadata", Map.of("annotations", Map.ofEntries(of.refreshed()))))));
      return new StepOutcome.Applied();
    } catch (CertificateException e) {
      return new StepOutcome.Rejected(String.valueOf(e.getMessage()));
    }
  }

  /// An admission webhook that changes what is written would otherwise keep the operator writing.
  private static void write(PlaneSecrets of, Certificates content, @Nullable MetadataSpec metadata)
      throws CertificateException {
    of.secrets().write(content, metadata);
    if (!of.secrets().isStored(content, metadata)) {
      throw changed(content);
    }
  }

  /// The write that brings in a new CA also notes the overlap, so no crash can separate the two.
  private static void writeBundle(PlaneSecrets of, Certificates content, boolean beginsOverlap)
      throws CertificateException {
    of.secrets().write(content, null, beginsOverlap ? of.now() : null);
    if (!of.secrets().isStored(content, null)) {
      throw changed(content);
    }
  }

  private static void beginOverlap(PlaneSecrets of) throws GeneralSecurityException {
    Certificates content = of.forApplications();
    of.secrets().write(content, of.applicationMetadata(), of.now());
    if (of.overlap() instanceof CertificateState.Overlap.Due) {
      throw changed(content);
    }
  }

  private static CertificateException changed(Certificates content) {
    return new CertificateException(
        "Kubernetes changed Secret %s while storing it; check its admission webhooks"
            .formatted(content.secret()));
  }

  private static void request(CertManagerRequest request) throws CertificateException {
    request.write();
    if (!request.isCurrent()) {
      throw new CertificateException(
          "Kubernetes changed the Certificate while storing it; check its admission webhooks");
    }
  }

  private static Certificates trustingBoth(PlaneSecrets of) throws GeneralSecurityException {
    Certificates bundle = of.bundle();
    for (String key : of.trustKeys()) {
      var both = new StringBuilder();
      for (X509Certificate each :
          Stream.concat(
                  PlaneSecrets.authorities(bundle, key).stream(),
                  PlaneSecrets.authorities(of.copyOfSource(), key).stream())
              .distinct()
              .toList()) {
        both.append(Pem.text("CERTIFICATE", each.getEncoded()));
      }
      bundle = bundle.with(key, both.toString());
    }
    return bundle;
  }

  /// The message of a rejection; a transient error is thrown again. The administrator may have
  /// withheld access to Secrets and Certificates on purpose.
  static String rejection(KubernetesClientException e) {
    String message = ApiRejection.messageOf(e).orElseThrow(() -> e);
    return e.getCode() == HttpURLConnection.HTTP_FORBIDDEN
        ? message
            + "; if the operator lacks a permission, grant it (see the chart's rbac values), or use another certificate source"
        : message;
  }
}
