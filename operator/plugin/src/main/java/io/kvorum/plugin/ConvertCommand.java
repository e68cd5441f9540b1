package io.kvorum.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum convert`.
@Command(
    name = "convert",
    description = {
      "Print a StoreCluster that imports from a running etcd, with its backups and the cut-over.",
      "It reads the values of Bitnami's etcd chart, or a StatefulSet. Nothing is changed.",
      "Example: helm get values etcd -o yaml | kubectl kvorum convert etcd -f -"
    })
final class ConvertCommand implements Callable<Integer> {
  @Parameters(
      paramLabel = "NAME",
      description = "Name of the StatefulSet, or with -f of the Helm release.")
  String source = "";

  @Option(
      names = {"-f", "--filename"},
      paramLabel = "FILE",
      description = "File with the chart's values, or - for standard input.")
  @Nullable String file;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name of the new StoreCluster. Default: store.")
  String name = "store";

  private final PluginClient api;
  private final PrintWriter out;

  ConvertCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    out.print(
        new ChartConversion(file == null ? ofStatefulSet() : read(file), source, name)
            .manifests(api.namespace()));
    return 0;
  }

  private static ObjectNode read(String file) {
    try (InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file))) {
      JsonNode values = ChartConversion.YAML.readTree(in);
      if (values.isValueNode() && !values.isNull()) {
        throw new PluginException(file + " has no values of a chart");
      }
      return values instanceof ObjectNode object ? object : ChartConversion.YAML.createObjectNode();
    } catch (IOException e) {
      throw new PluginException("cannot read %s: %s".formatted(file, e.getMessage()), e);
    }
  }

  private ObjectNode ofStatefulSet() {
    StatefulSet found =
        api.client().apps().statefulSets().inNamespace(api.namespace()).withName(source).get();
    if (found == null) {
      throw new PluginException(
          "there is no StatefulSet %s in namespace %s".formatted(source, api.namespace()));
    }
    return valuesOf(api.client().getKubernetesSerialization().convertValue(found, JsonNode.class));
  }

  /// The chart's values that would make a StatefulSet like this. Flags count as their variables.
  static ObjectNode valuesOf(JsonNode set) {
    JsonNode pod = set.at("/spec/template/spec");
    JsonNode etcd =
        pod.path("containers")
            .valueStream()
            .filter(each -> (each.path("name") + " " + each.path("image")).contains("etcd"))
            .findFirst()
            .orElse(pod.at("/containers/0"));
    ObjectNode values =
        ChartConversion.YAML
            .createObjectNode()
            .put("fullnameOverride", set.at("/metadata/name").asText());
    values.set("headlessServiceName", set.at("/spec/serviceName"));
    values.set("replicaCount", set.at("/spec/replicas"));
    values.set("resources", etcd.path("resources"));
    List.of("nodeSelector", "tolerations", "priorityClassName", "affinity")
        .forEach(field -> values.set(field, pod.path(field)));
    JsonNode claim = set.at("/spec/volumeClaimTemplates/0/spec");
    values
        .putObject("persistence")
        .<ObjectNode>set("size", claim.at("/resources/requests/storage"))
        .set("storageClass", claim.path("storageClassName"));
    var variables = new LinkedHashMap<String, JsonNode>();
    etcd.path("env").forEach(each -> variables.put(each.path("name").asText(), each));
    String words =
        Stream.of("command", "args")
            .flatMap(field -> etcd.path(field).valueStream())
            .map(JsonNode::asText)
            .collect(Collectors.joining(" "));
    Pattern.compile("--([a-z-]+)(?:[= ](?!--)(\\S+))?")
        .matcher(words)
        .results()
        .forEach(flag -> {
          String variable = "ETCD_" + flag.group(1).toUpperCase(Locale.ROOT).replace('-', '_');
          variables.put(
              variable,
              values
                  .objectNode()
                  .put("name", variable)
                  .put("value", Objects.requireNonNullElse(flag.group(2), "true")));
        });
    JsonNode password =
        variables
            .getOrDefault("ETCD_ROOT_PASSWORD", values.missingNode())
            .at("/valueFrom/secretKeyRef");
    values
        .withObject("/auth/rbac")
        .put(
            "create",
            variables.keySet().stream().anyMatch(each -> each.startsWith("ETCD_ROOT_PASSWORD")))
        .<ObjectNode>set("existingSecret", password.path("name"))
        .set("existingSecretPasswordKey", password.path("key"));
    String certificate =
        variables.getOrDefault("ETCD_CERT_FILE", values.missingNode()).path("value").asText();
    if (!certificate.isEmpty()) {
      String volume =
          etcd.path("volumeMounts")
              .valueStream()
              .filter(mount -> certificate.startsWith(mount.path("mountPath").asText()))
              .map(mount -> mount.path("name").asText())
              .findFirst()
              .orElse("");
      ObjectNode client =
          values
              .withObject("/auth/client")
              .put("secureTransport", true)
              .put("enableAuthentication", variables.containsKey("ETCD_CLIENT_CERT_AUTH"));
      pod.path("volumes")
          .valueStream()
          .filter(each -> each.path("name").asText().equals(volume))
          .forEach(each -> client.set("existingSecret", each.at("/secret/secretName")));
      Map.of(
              "certFilename",
              "ETCD_CERT_FILE",
              "certKeyFilename",
              "ETCD_KEY_FILE",
              "caFilename",
              "ETCD_TRUSTED_CA_FILE")
          .forEach((field, variable) ->
              client.put(
                  field,
                  variables
                      .getOrDefault(variable, values.missingNode())
                      .path("value")
                      .asText()
                      .replaceFirst(".*/", "")));
    }
    // The operator sets these itself.
    variables
        .keySet()
        .removeIf(each ->
            !each.startsWith("ETCD_")
                || each.matches(
                    "ETCD_(NAME|DATA_DIR|(INITIAL|LISTEN|ADVERTISE|PEER|ROOT_PASSWORD|CLUSTER_DOMAIN|ON_K8S|CERT_FILE|KEY_FILE|TRUSTED_CA|CLIENT_CERT).*)"));
    values.putArray("extraEnvVars").addAll(variables.values());
    return values;
  }
}
