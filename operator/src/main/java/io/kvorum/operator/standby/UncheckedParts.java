package io.kvorum.operator.standby;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import java.util.Map;
import java.util.stream.Stream;

/// Names the parts of the source that [PreflightRules] does not understand. Each allow-list has
/// what a rule checks, and what cannot matter to clients or to the data.
final class UncheckedParts {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String SETTINGS =
      "(?!ETCD_).*|ETCD_(NAME|(DATA|WAL)_DIR|(INITIAL|PEER|LOG)_.*|LOGGER|ENABLE_V2"
          + "|(LISTEN|ADVERTISE)_(PEER|CLIENT)_URLS|MAX_(REQUEST_BYTES|TXN_OPS|WALS|SNAPSHOTS)"
          + "|SNAPSHOT_COUNT|HEARTBEAT_INTERVAL|ELECTION_TIMEOUT|ON_K8S|CLUSTER_DOMAIN"
          + "|ROOT_PASSWORD(_FILE)?|(CERT|KEY)_FILE)";
  private static final String POD =
      "containers|initContainers|volumes|host(name|Network|Aliases)|subdomain|dns(Policy|Config)"
          + "|node(Name|Selector)|affinity|tolerations|topologySpreadConstraints|schedulerName"
          + "|priority(ClassName)?|(preemption|restart)Policy|securityContext|imagePullSecrets"
          + "|serviceAccount(Name)?|automountServiceAccountToken|enableServiceLinks"
          + "|terminationGracePeriodSeconds";
  private static final String CONTAINER =
      "name|image(PullPolicy)?|command|args|env(From)?|workingDir|ports|volumeMounts|resources"
          + "|(liveness|readiness)Probe|lifecycle|preStop|securityContext"
          + "|terminationMessage(Path|Policy)";
  private static final String SERVICE =
      "type|selector|ports?|name|protocol|(target|node)Port|(cluster|external)IPs?"
          + "|ipFamil(ies|yPolicy)|(in|ex)ternalTrafficPolicy|sessionAffinity";
  private static final String ANNOTATIONS =
      "(kvorum\\.io|(meta\\.)?helm\\.sh|kubectl\\.kubernetes\\.io|checksum)/.*";

  private UncheckedParts() {}

  static Stream<String> ofSettings(SourceSettings etcd) {
    return etcd.names().stream().filter(name -> !name.matches(SETTINGS));
  }

  static Stream<String> ofPod(Pod pod) {
    return Stream.concat(ofSpec(JSON.valueToTree(pod.getSpec())), annotations(pod));
  }

  static Stream<String> ofSpec(JsonNode spec) {
    JsonNode etcd = SourceSettings.container(spec);
    return Stream.of(
            fields(spec, POD),
            fields(etcd, CONTAINER),
            fields(etcd.path("lifecycle"), CONTAINER),
            spec.path("initContainers")
                .valueStream()
                .map(each -> "init container " + each.path("name").asText()))
        .flatMap(names -> names);
  }

  static Stream<String> ofService(Service service) {
    JsonNode spec = JSON.valueToTree(service.getSpec());
    return Stream.concat(
        Stream.concat(Stream.of(spec), spec.path("ports").valueStream())
            .flatMap(each -> fields(each, SERVICE)),
        annotations(service));
  }

  private static Stream<String> annotations(HasMetadata object) {
    return fields(JSON.valueToTree(object.getMetadata().getAnnotations()), ANNOTATIONS);
  }

  static Stream<String> fields(JsonNode object, String known) {
    return object.propertyStream().map(Map.Entry::getKey).filter(name -> !name.matches(known));
  }
}
