package io.kvorum.plugin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.standby.SourceSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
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
final class ConvertCommand implements Callable<Integer>, SourceSettings.Lookup {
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
    ChartValues values =
        file == null
            ? ChartValues.ofStatefulSet(statefulSet(), this)
            : ChartValues.ofRelease(read(file), this);
    out.print(new ChartConversion(values, source, name).manifests(api.namespace()));
    return 0;
  }

  private static ObjectNode read(String file) {
    try {
      JsonNode values = ChartConversion.YAML.readTree(YamlInput.text(file));
      if (values.isValueNode() && !values.isNull()) {
        throw new PluginException(file + " has no values of a chart");
      }
      return values instanceof ObjectNode object ? object : ChartConversion.YAML.createObjectNode();
    } catch (JsonProcessingException e) {
      // The parser's message quotes the line, which may have a password.
      throw new PluginException(file + " is not valid YAML", e);
    }
  }

  private ObjectNode statefulSet() {
    StatefulSet found =
        api.client().apps().statefulSets().inNamespace(api.namespace()).withName(source).get();
    if (found == null) {
      throw new PluginException(
          "there is no StatefulSet %s in namespace %s".formatted(source, api.namespace()));
    }
    return api.client().getKubernetesSerialization().convertValue(found, ObjectNode.class);
  }

  @Override
  public Optional<Map<String, String>> configMap(String name) {
    return find(ConfigMap.class, name).map(ConfigMap::getData);
  }

  @Override
  public Optional<Set<String>> secretKeys(String name) {
    return find(Secret.class, name).map(secret -> secret.getData().keySet());
  }

  /// A file is converted without a Kubernetes too. A note names each object that was not read.
  private <T extends HasMetadata> Optional<T> find(Class<T> type, String name) {
    try {
      return Optional.ofNullable(
          api.client().resources(type).inNamespace(api.namespace()).withName(name).get());
    } catch (KubernetesClientException | PluginException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
