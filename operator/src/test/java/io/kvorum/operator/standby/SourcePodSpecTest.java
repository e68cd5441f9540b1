package io.kvorum.operator.standby;

import static io.kvorum.operator.standby.PreflightRulesTest.check;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Lifecycle;
import io.fabric8.kubernetes.api.model.LifecycleHandler;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;
import java.lang.reflect.Field;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Changes each field of Kubernetes' model in an allowed source. The change must be rejected,
/// unless the field is listed as harmless. So a field that Kubernetes adds cannot pass unseen.
final class SourcePodSpecTest {
  private static final String POD = "/set/spec/template/spec";

  @Test
  void fieldsOfTheStatefulSet() {
    // An empty retention policy retains. The other tests change the template.
    assertHarmless(
        StatefulSetSpec.class,
        "/set/spec/%s = %s\n/set/spec/template/metadata/labels/app = etcd\n"
            + POD
            + "/volumes = [{name: data, emptyDir: {}}]",
        "minReadySeconds ordinals persistentVolumeClaimRetentionPolicy podManagementPolicy replicas"
            + " revisionHistoryLimit selector template updateStrategy");
  }

  @Test
  void fieldsOfThePod() {
    assertHarmless(
        PodSpec.class,
        POD + "/%s = %s",
        "affinity automountServiceAccountToken dnsConfig dnsPolicy enableServiceLinks hostAliases"
            + " hostname imagePullSecrets nodeName nodeSelector preemptionPolicy priority"
            + " priorityClassName restartPolicy schedulerName securityContext serviceAccount"
            + " serviceAccountName subdomain terminationGracePeriodSeconds tolerations"
            + " topologySpreadConstraints volumes");
  }

  @Test
  void fieldsOfTheContainer() {
    assertHarmless(
        Container.class,
        "/etcd/%s = %s",
        "env imagePullPolicy name ports resources securityContext"
            + " terminationMessagePolicy workingDir");
    assertHarmless(Lifecycle.class, "/etcd/lifecycle/%s = %s", "");
    assertHarmless(LifecycleHandler.class, "/etcd/lifecycle/preStop/%s = %s", "sleep");
    assertHarmless(
        Probe.class,
        "/etcd/readinessProbe/%s = %s",
        "failureThreshold grpc httpGet initialDelaySeconds periodSeconds successThreshold tcpSocket"
            + " terminationGracePeriodSeconds timeoutSeconds");
  }

  @Test
  void fieldsOfTheDataVolume() {
    // Kubernetes rejects a name that has no volume or claim.
    assertHarmless(VolumeMount.class, "/etcd/volumeMounts/0/%s = %s", "name subPath");
    assertHarmless(
        Volume.class,
        "/set/spec/volumeClaimTemplates = []\n"
            + POD
            + "/volumes = [{name: data}]\n"
            + POD
            + "/volumes/0/%s = %s",
        "name persistentVolumeClaim");
  }

  @Test
  void otherStarts_needAnAcceptance() {
    assertThat(
            List.of(
                "command = [sh, -c, exec etcd --data-dir=/data/etcd]",
                "command = [/scripts/etcd]",
                "command = [etcd, --name]",
                "command = [etcd, --memory-mlock, '$(A)']",
                "command = [etcd, '--wal$(A)', /tmp]",
                "args = ['--data-dir=/data/$(A)']",
                "env = [{name: PATH, value: /scripts}]",
                "envFrom = [{prefix: ETCD_, secretRef: {name: a}}]",
                "volumeMounts = [{name: data, mountPath: /data}, {name: a, mountPath: /usr/local/bin}]",
                "volumeMounts = [{name: data, mountPath: /data}, {name: a, mountPath: /data/etcd/member/snap/db}]"))
        .allMatch(edit -> !passes("/etcd/" + edit))
        .allMatch(edit -> passes("/cutOver/accept = [UnsupportedPodSpec]\n/etcd/" + edit));
  }

  @Test
  void directStart_passes() {
    assertThat(
            List.of(
                "command = [/usr/local/bin/etcd, --name, '$(POD)', --client-cert-auth]",
                "args = ['--name=$(POD)', --data-dir=/data/etcd, --client-cert-auth]",
                "envFrom = [{prefix: ETCD_ROOT_, secretRef: {name: a}}]",
                "volumeMounts = [{name: data, mountPath: /data}, {name: a, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}]"))
        .allMatch(edit -> passes("/etcd/" + edit));
  }

  private static void assertHarmless(Class<?> model, String edit, String harmless) {
    List<String> passed =
        Stream.of(model.getDeclaredFields())
            .filter(field -> field.isAnnotationPresent(JsonProperty.class))
            .filter(field -> passes(edit.formatted(field.getName(), value(field))))
            .map(Field::getName)
            .sorted()
            .toList();
    assertThat(String.join(" ", passed)).isEqualTo(harmless);
  }

  private static String value(Field field) {
    return switch (field.getType().getSimpleName()) {
      case "String" -> "odd";
      case "Boolean" -> "true";
      case "Integer", "Long" -> "7";
      case "Map" -> "{odd: '7'}";
      case "List" ->
          field.getGenericType().getTypeName().endsWith("String>")
              ? "[odd]"
              : "[{name: odd, mountPath: /odd, metadata: {name: odd}}]";
      default -> "{command: [odd], exec: {command: [odd]}}";
    };
  }

  private static boolean passes(String edits) {
    return check(edits).stream().allMatch(line -> line.startsWith("warning"));
  }
}
