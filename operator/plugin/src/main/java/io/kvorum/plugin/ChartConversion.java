package io.kvorum.plugin;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.kvorum.crds.Api;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.standby.SourceSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Turns the values of Bitnami's etcd chart into manifests. Each value that is carried over is
/// taken out of them, so what is left at the end is what was not.
final class ChartConversion {
  static final YAMLMapper YAML =
      YAMLMapper.builder()
          .enable(
              YAMLGenerator.Feature.MINIMIZE_QUOTES,
              YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
          .build();

  /// Values that have a field of the same meaning in `spec`. A later one wins.
  private static final List<Map.Entry<String, String>> FIELDS =
      List.of(
          Map.entry("/global/defaultStorageClass", "/storage/storageClassName"),
          Map.entry("/persistence/storageClass", "/storage/storageClassName"),
          Map.entry("/global/storageClass", "/storage/storageClassName"),
          Map.entry("/persistence/size", "/storage/size"),
          Map.entry("/resources", "/resources"),
          Map.entry("/commonLabels", "/inheritedMetadata/labels"),
          Map.entry("/commonAnnotations", "/inheritedMetadata/annotations"),
          Map.entry("/podLabels", "/podTemplate/metadata/labels"),
          Map.entry("/podAnnotations", "/podTemplate/metadata/annotations"),
          Map.entry("/nodeSelector", "/podTemplate/spec/nodeSelector"),
          Map.entry("/tolerations", "/podTemplate/spec/tolerations"),
          Map.entry("/priorityClassName", "/podTemplate/spec/priorityClassName"),
          Map.entry("/affinity/nodeAffinity", "/podTemplate/spec/affinity/nodeAffinity"));

  /// Variables that say who a member is and how it finds the others. The operator decides that.
  private static final String IRRELEVANT =
      "ETCD_(NAME|DATA_DIR|INITIAL_CLUSTER(_STATE|_TOKEN)?|(INITIAL_ADVERTISE|LISTEN)_PEER_URLS"
          + "|ADVERTISE_CLIENT_URLS|CLUSTER_DOMAIN|ON_K8S)|ETCDCTL_.*|MY_(POD|STS)_.*";

  private static final String POSITIVE = "[1-9]\\d{0,17}";

  private final ObjectNode values;
  private final SourceSettings settings;
  private final List<String> variables;
  private final String name;
  private final String source;
  private final ObjectNode spec = YAML.createObjectNode();
  private final List<String> notes = new ArrayList<>();

  ChartConversion(ChartValues input, String release, String name) {
    values = input.values();
    settings = input.settings();
    variables = new ArrayList<>(input.variables());
    this.name = name;
    String chart = take("/nameOverride").asText("etcd");
    source =
        take("/fullnameOverride").asText(release.contains(chart) ? release : release + "-" + chart);
    if (source.equals(name)) {
      throw new PluginException(
          "the Pods and Services of both would have the same names; choose another --name");
    }
  }

  String manifests(String namespace) throws IOException {
    int replicas = take("/replicaCount").asInt(1);
    spec.put("replicas", replicas);
    FIELDS.forEach(field -> set(field.getValue(), take(field.getKey())));
    if (spec.has("resources")) {
      notes.add("resources: a member needs at least 256Mi of memory");
    }
    if (!spec.findPath("labels").isMissingNode()) {
      notes.add(
          "labels: the standby gets them and rejects writes; remove those by which a Service selects etcd");
    }
    limits();
    compaction();
    listVariables();
    ObjectNode from = spec.withObject("/bootstrap/importFrom");
    boolean secure = take("/auth/client/secureTransport").asBoolean();
    // The Service drops the Pods of a fenced source, so it could not be given back.
    String headless = take("/headlessServiceName").asText(source + "-headless");
    String clusterDomain = take("/clusterDomain").asText("cluster.local");
    String domain =
        advertisedDomain(headless, namespace)
            .orElse("%s.%s.svc.%s".formatted(headless, namespace, clusterDomain));
    int port = take("/containerPorts/client").asInt(Naming.CLIENT_PORT);
    ArrayNode endpoints = from.putArray("endpoints");
    for (int pod = 0; pod < replicas; pod++) {
      endpoints.add(
          "%s://%s-%d.%s:%d".formatted(secure ? "https" : "http", source, pod, domain, port));
    }
    password(from);
    if (secure) {
      String[] parts = domain.split("\\.svc\\.", 2);
      tls(from, namespace, parts.length == 2 ? parts[1] : clusterDomain);
    } else {
      // Once importFrom is gone, a cluster that is restored from this file would have TLS.
      spec.withObject("/tls/client").put("source", "None");
    }
    String objects = YAML.writeValueAsString(object("StoreCluster", name, spec)) + backups();
    left(values, "");
    ObjectNode cutOver = YAML.createObjectNode().put("type", "CutOver");
    cutOver.putObject("clusterRef").put("name", name);
    List.of("/cutOver/serviceRef", "/cutOver/statefulSetRef")
        .forEach(path -> cutOver.withObject(path).put("name", source));
    cutOver.withObject("/cutOver").put("fence", "Alarm");
    return notes.stream()
            .map(note -> "# " + note.replaceAll("\\R", " ") + "\n")
            .collect(Collectors.joining())
        + objects
        + "\n# When the cluster is Ready, create this to cut over:\n"
        + YAML.writeValueAsString(object("StoreOperation", name + "-cut-over", cutOver))
            .replaceAll("(?m)^", "# ");
  }

  /// What follows a Pod's name in the URL that etcd advertises. Its certificate may have no other
  /// spelling. An unknown part before `.svc` can only be the namespace.
  private Optional<String> advertisedDomain(String headless, String namespace) {
    String urls =
        settings
            .partialValue("ETCD_ADVERTISE_CLIENT_URLS")
            .replace(".?.svc", "." + namespace + ".svc");
    return Pattern.compile("://[^.,]+\\.(" + Pattern.quote(headless) + "(\\.[\\w.-]+)?):")
        .matcher(urls)
        .results()
        .map(found -> found.group(1))
        .findFirst();
  }

  private void limits() {
    takeVariable("ETCD_QUOTA_BACKEND_BYTES", POSITIVE)
        .ifPresent(value -> config().put("quotaBackendBytes", value));
    takeVariable("ETCD_HEARTBEAT_INTERVAL", POSITIVE)
        .ifPresent(value -> config().put("heartbeatInterval", value + "ms"));
    takeVariable("ETCD_ELECTION_TIMEOUT", POSITIVE)
        .ifPresent(value -> config().put("electionTimeout", value + "ms"));
    takeVariable("ETCD_MAX_REQUEST_BYTES", POSITIVE)
        .ifPresent(value -> config().put("maxRequestBytes", Long.parseLong(value)));
    takeVariable("ETCD_MAX_TXN_OPS", POSITIVE)
        .ifPresent(value -> config().put("maxTxnOps", Long.parseLong(value)));
  }

  /// The mode gives the retention its unit, so neither is carried over alone.
  private void compaction() {
    String mode = settings.partialValue(ChartValues.COMPACTION_MODE);
    if (mode.equals("revision")) {
      takeVariable(ChartValues.COMPACTION_RETENTION, POSITIVE)
          .ifPresent(value -> autoCompaction("Revision").put("revisions", Long.parseLong(value)));
    } else if (mode.isEmpty() || mode.equals("periodic")) {
      takeVariable(ChartValues.COMPACTION_RETENTION, POSITIVE + "|(?=.*[1-9])(\\d+[hms])+")
          .map(value -> value.matches(POSITIVE) ? value + "h" : value)
          .ifPresent(value -> autoCompaction("Periodic").put("retention", value));
    }
  }

  private ObjectNode autoCompaction(String mode) {
    variables.remove(ChartValues.COMPACTION_MODE);
    return config().putObject("autoCompaction").put("mode", mode);
  }

  private ObjectNode config() {
    return spec.withObject("/config");
  }

  /// Takes a variable out, if its value is known and has this form.
  private Optional<String> takeVariable(String variable, String form) {
    Optional<String> value = settings.value(variable).filter(text -> text.matches(form));
    value.ifPresent(_ -> variables.remove(variable));
    return value;
  }

  private void listVariables() {
    settings.unread().forEach(part -> notes.add("Not read, so settings may be missing: " + part));
    variables.removeIf(variable -> variable.matches(IRRELEVANT));
    for (String variable : variables) {
      String why =
          settings
              .secretOfValue(variable)
              .map(secret -> ", whose value is in the Secret " + secret.name())
              .orElse(settings.value(variable).isEmpty() ? ", whose value is unknown" : "");
      notes.add("Not carried over: the setting " + variable + why);
    }
  }

  /// The other users come with the data.
  private void password(ObjectNode from) {
    boolean allowsNone = take("/auth/rbac/allowNoneAuthentication").asBoolean();
    if (take("/auth/rbac/create").asBoolean(take("/auth/rbac/enabled").asBoolean(true))) {
      var _ = take("/auth/rbac/rootPassword");
      String secret = take("/auth/rbac/existingSecret").asText(source);
      from.putObject("passwordSecretRef")
          .put("name", secret)
          .put("key", take("/auth/rbac/existingSecretPasswordKey").asText("etcd-root-password"));
      set("/auth/rootPasswordSecretRef", from.path("passwordSecretRef"));
      notes.add(
          "Keep the Secret %s when you uninstall the chart: it has root's password."
              .formatted(secret));
      if (allowsNone) {
        notes.add("Remove spec.auth if clients connect without a password today.");
      }
    }
  }

  private void tls(ObjectNode from, String namespace, String clusterDomain) {
    String secret = take("/auth/client/existingSecret").asText("");
    String certificate = take("/auth/client/certFilename").asText("cert.pem");
    String key = take("/auth/client/certKeyFilename").asText("key.pem");
    boolean required = take("/auth/client/enableAuthentication").asBoolean();
    if (secret.isEmpty()) {
      notes.add(
          "The source's CA is in no Secret; put it into one, and set importFrom.caSecretRef.");
    } else {
      from.putObject("caSecretRef")
          .put("name", secret)
          .put("key", caKey(secret, required ? "ca.crt" : certificate));
      if (required) {
        from.putObject("certSecretRef").put("name", secret).put("key", certificate);
        from.putObject("keySecretRef").put("name", secret).put("key", key);
      }
    }
    ArrayNode hosts =
        spec.withObject("/tls/client")
            .put("source", "Operator")
            .put("clientAuth", required ? "Required" : "None")
            .putArray("extraDNSNames");
    Naming.serviceHosts(source, namespace, clusterDomain).forEach(hosts::add);
    notes.add(
        "Not carried over: the CA. Clients would reject the operator's, so the preflight check fails. Before you apply this,");
    notes.add(
        "  set tls.client.source to Secret, and replace extraDNSNames with a secretRef. That needs a certificate of your CA");
    notes.add(
        "  for those names, for %s, for localhost, and for any other name that clients use."
            .formatted(new Naming(name, namespace).host("*")));
  }

  private String caKey(String secret, String guess) {
    JsonNode named = take("/auth/client/caFilename");
    if (!named.isMissingNode() || settings.hasSecret(new SourceSettings.KeyRef(secret, "ca.crt"))) {
      return named.asText("ca.crt");
    }
    notes.add(
        "importFrom.caSecretRef is a guess: no ca.crt was found in the Secret %s. Name the CA that clients use."
            .formatted(secret));
    return guess;
  }

  private String backups() throws IOException {
    if (!take("/disasterRecovery/enabled").asBoolean()) {
      return "";
    }
    ObjectNode schedule =
        YAML.createObjectNode()
            .put("schedule", take("/disasterRecovery/cronjob/schedule").asText("*/30 * * * *"));
    schedule.putObject("clusterRef").put("name", name);
    schedule
        .putObject("retention")
        .put("keepLast", take("/disasterRecovery/cronjob/snapshotHistoryLimit").asInt(1));
    // The chart's own claim goes with its release.
    String existing = take("/disasterRecovery/pvc/existingClaim").asText("");
    schedule
        .withObject("/destination/volume")
        .put("claimName", existing.isEmpty() ? name + "-backups" : existing)
        .put("subPath", name);
    ObjectNode claim = YAML.createObjectNode();
    claim.putArray("accessModes").add("ReadWriteOnce");
    claim
        .withObject("/resources/requests")
        .put("storage", take("/disasterRecovery/pvc/size").asText("2Gi"));
    if (take("/disasterRecovery/pvc/storageClassName") instanceof TextNode storageClass) {
      claim.set("storageClassName", storageClass);
    }
    return (existing.isEmpty()
            ? YAML.writeValueAsString(
                object("PersistentVolumeClaim", name + "-backups", claim).put("apiVersion", "v1"))
            : "")
        + YAML.writeValueAsString(object("StoreBackupSchedule", name, schedule));
  }

  private static ObjectNode object(String kind, String name, ObjectNode spec) {
    ObjectNode object =
        YAML.createObjectNode().put("apiVersion", Api.GROUP + "/" + Api.VERSION).put("kind", kind);
    object.putObject("metadata").put("name", name);
    return object.set("spec", spec);
  }

  /// Takes a value out. One that is empty counts as missing, as in the chart, which writes an empty
  /// storage class as a dash.
  private JsonNode take(String path) {
    JsonPointer pointer = JsonPointer.compile(path);
    JsonNode value = values.at(pointer);
    if (values.at(pointer.head()) instanceof ObjectNode parent) {
      parent.remove(pointer.last().getMatchingProperty());
    }
    if (path.matches(".*[sS]torageClass(Name)?") && value.asText().equals("-")) {
      return TextNode.valueOf("");
    }
    return isEmpty(value) ? values.missingNode() : value;
  }

  private static boolean isEmpty(JsonNode value) {
    return value.isNull() || (value.isContainerNode() ? value.isEmpty() : value.asText().isEmpty());
  }

  private void set(String path, JsonNode value) {
    JsonPointer pointer = JsonPointer.compile(path);
    if (!value.isMissingNode()) {
      spec.withObject(pointer.head()).set(pointer.last().getMatchingProperty(), value);
    }
  }

  /// Only the names are listed, because a value may be a secret.
  private void left(JsonNode value, String path) {
    if (value.isObject()) {
      value.properties().forEach(field -> left(field.getValue(), path + "." + field.getKey()));
    } else if (!isEmpty(value)) {
      notes.add("Not carried over: " + path.substring(1));
    }
  }
}
