package io.kvorum.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.operator.standby.SourceSettings;
import io.kvorum.operator.standby.SourceSettings.KeyRef;
import io.kvorum.operator.standby.SourceSettings.Lookup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// An installation of etcd in the terms of Bitnami's chart. The factories consume their input.
///
/// @param variables the names of the settings that `values` does not express
record ChartValues(ObjectNode values, SourceSettings settings, List<String> variables) {
  static final String COMPACTION_MODE = "ETCD_AUTO_COMPACTION_MODE";
  static final String COMPACTION_RETENTION = "ETCD_AUTO_COMPACTION_RETENTION";

  private ChartValues(ObjectNode values, SourceSettings settings) {
    this(values, settings, new ArrayList<>(settings.names()));
  }

  /// Moves the values that configure etcd itself into a Pod, as the chart does.
  static ChartValues ofRelease(ObjectNode values, Lookup lookup) {
    ObjectNode pod = values.objectNode();
    ObjectNode etcd = pod.putObject("spec").putArray("containers").addObject();
    ArrayNode env = etcd.putArray("env");
    Map.of("autoCompactionMode", COMPACTION_MODE, "autoCompactionRetention", COMPACTION_RETENTION)
        .forEach((field, name) ->
            takeText(values, field)
                .ifPresent(text -> env.addObject().put("name", name).put("value", text)));
    env.addAll(takeList(values, "extraEnvVars"));
    List.of("command", "args").forEach(field -> etcd.set(field, takeList(values, field)));
    ArrayNode from = etcd.putArray("envFrom");
    takeText(values, "extraEnvVarsCM")
        .ifPresent(name -> from.addObject().putObject("configMapRef").put("name", name));
    takeText(values, "extraEnvVarsSecret")
        .ifPresent(name -> from.addObject().putObject("secretRef").put("name", name));
    for (String field : List.of("existingConfigmap", "configuration")) {
      takeText(values, field)
          .ifPresent(_ -> env.addObject().put("name", "ETCD_CONFIG_FILE").put("value", field));
    }
    return new ChartValues(values, new SourceSettings(pod, lookup));
  }

  private static Optional<String> takeText(ObjectNode values, String field) {
    return values.path(field).asText("").isEmpty()
        ? Optional.empty()
        : Optional.of(values.remove(field).asText());
  }

  /// A template in place of the list stays in the values, so it gets a note.
  private static ArrayNode takeList(ObjectNode values, String field) {
    return values.path(field).isArray() ? (ArrayNode) values.remove(field) : values.arrayNode();
  }

  /// The values that would make a StatefulSet like this.
  static ChartValues ofStatefulSet(ObjectNode set, Lookup lookup) {
    ObjectNode pod = set.withObject("/spec/template/spec");
    ObjectNode etcd = (ObjectNode) SourceSettings.container(pod);
    ObjectNode values = set.objectNode();
    var result =
        new ChartValues(values, new SourceSettings(set.at("/spec/template").deepCopy(), lookup));
    values.set("fullnameOverride", set.at("/metadata/name"));
    values.set("headlessServiceName", set.at("/spec/serviceName"));
    values.set("replicaCount", set.at("/spec/replicas"));
    values.set("resources", etcd.remove("resources"));
    List.of("nodeSelector", "tolerations", "priorityClassName", "affinity")
        .forEach(field -> values.set(field, pod.remove(field)));
    JsonNode claim = set.at("/spec/volumeClaimTemplates/0/spec");
    String storageClass = claim.path("storageClassName").textValue();
    values
        .putObject("persistence")
        .<ObjectNode>set("size", claim.at("/resources/requests/storage"))
        .put("storageClass", "".equals(storageClass) ? "-" : storageClass);
    String domain = result.settings.partialValue("ETCD_CLUSTER_DOMAIN");
    values.put("clusterDomain", domain.replaceFirst(".*\\.svc\\.([\\w.-]+)$|.*", "$1"));
    podFields(etcd).forEach(result.variables::remove);
    result.password();
    result.clientUrls();
    result.tls();
    otherFields(set, pod, etcd).forEach(field -> values.put(field, true));
    return result;
  }

  /// The variables that only bring a field of the Pod, such as its name, into etcd's settings.
  private static Stream<String> podFields(JsonNode etcd) {
    return etcd.path("env")
        .valueStream()
        .filter(each -> each.path("valueFrom").has("fieldRef"))
        .map(each -> each.path("name").asText())
        .filter(name -> !name.startsWith("ETCD_"));
  }

  /// All fields but those that were read, and those that the operator sets for its own program.
  private static Stream<String> otherFields(JsonNode set, JsonNode pod, JsonNode etcd) {
    return Stream.of(
            fields(
                "the StatefulSet's ",
                set.path("spec"),
                "replicas|serviceName|selector|template|volumeClaimTemplates|podManagementPolicy|updateStrategy|revisionHistoryLimit"),
            fields("the Pods' ", set.at("/spec/template/metadata"), "name|creationTimestamp"),
            fields(
                "the Pods' ",
                pod,
                "containers|volumes|restartPolicy|terminationGracePeriodSeconds"),
            fields(
                "the container's ",
                etcd,
                "name|image.*|command|args|env|envFrom|ports|volumeMounts|.*Probe|terminationMessage.*"),
            pod.path("containers")
                .valueStream()
                .filter(each -> !each.equals(etcd))
                .map(each -> "the container " + each.path("name").asText()),
            set.at("/spec/volumeClaimTemplates")
                .valueStream()
                .skip(1)
                .map(each -> "the claim " + each.at("/metadata/name").asText()))
        .flatMap(each -> each);
  }

  /// The API server's defaults are left out.
  private static Stream<String> fields(String owner, JsonNode object, String known) {
    return object.properties().stream()
        .filter(field -> !field.getKey().matches(known))
        .filter(field ->
            !field.getValue().toString().matches("\\{}|\"(ClusterFirst|default-scheduler)\""))
        .filter(field -> !field.getValue().toString().matches("\\{(\"when\\w+\":\"Retain\",?)+}"))
        .map(field -> owner + field.getKey());
  }

  private void password() {
    List<String> names = List.of("ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE");
    ObjectNode rbac =
        values.withObject("/auth/rbac").put("create", names.stream().anyMatch(variables::contains));
    settings
        .secretOfFile(names.getLast())
        .or(() -> settings.secretOfValue(names.getFirst()))
        .ifPresent(secret -> {
          rbac.put("existingSecret", secret.name()).put("existingSecretPasswordKey", secret.key());
          variables.removeAll(names);
        });
  }

  /// A StoreCluster has one scheme and one port for clients.
  private void clientUrls() {
    String name = "ETCD_LISTEN_CLIENT_URLS";
    String urls = settings.partialValue(name);
    boolean isUniform = urls.matches("(https?)://[^,]*:(\\d+)(,\\1://[^,]*:\\2)*");
    if (isUniform) {
      values.putObject("containerPorts").put("client", urls.replaceFirst(".*:", ""));
      variables.remove(name);
    }
    values
        .withObject("/auth/client")
        .put(
            "secureTransport",
            isUniform ? urls.startsWith("https") : variables.contains("ETCD_CERT_FILE"));
  }

  private void tls() {
    ObjectNode client = values.withObject("/auth/client");
    if (!client.path("secureTransport").asBoolean()) {
      return;
    }
    // etcd requires a certificate as soon as it has a CA.
    String required = "ETCD_CLIENT_CERT_AUTH";
    client.put(
        "enableAuthentication",
        variables.contains("ETCD_TRUSTED_CA_FILE")
            || !settings.partialValue(required).matches("(?i)(0|f|false)?"));
    settings.value(required).ifPresent(_ -> variables.remove(required));
    String secret = settings.secretOfFile("ETCD_CERT_FILE").map(KeyRef::name).orElse("");
    client.put("existingSecret", secret);
    Map.of(
            "certFilename",
            "ETCD_CERT_FILE",
            "certKeyFilename",
            "ETCD_KEY_FILE",
            "caFilename",
            "ETCD_TRUSTED_CA_FILE")
        .forEach((field, name) ->
            settings
                .secretOfFile(name)
                .filter(file -> file.name().equals(secret))
                .ifPresent(file -> {
                  client.put(field, file.key());
                  variables.remove(name);
                }));
  }
}
