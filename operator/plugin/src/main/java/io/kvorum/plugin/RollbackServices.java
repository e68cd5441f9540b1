package io.kvorum.plugin;

import static io.kvorum.plugin.PluginClient.name;

import com.fasterxml.jackson.core.type.TypeReference;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.standby.Findings;
import io.kvorum.operator.standby.SourceObjects;
import io.kvorum.plugin.RollbackPlan.Patch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/// Points the clients' Services back at etcd. Each gets the selector and the target ports that a
/// cut-over has recorded, or else those of the StatefulSet.
///
/// @param pods those that etcd will have
record RollbackServices(String cluster, SourceObjects objects, List<Pod> pods) {
  private static final Set<String> CLIENT_PORTS = Set.of("" + Naming.CLIENT_PORT, "etcd-client");

  /// A further cut-over may have redirected other Services than the one that is asked for.
  List<Patch> patches(RollbackRules.Request asked, Findings found) {
    List<Service> ofClients =
        objects.services().stream()
            .filter(each -> !each.getMetadata().getLabels().containsKey(Labels.CLUSTER))
            .toList();
    if (ofClients.stream()
        .filter(each -> name(each).equals(asked.service()))
        .noneMatch(each -> leadsToCluster(each) || selectsEtcd(each.getSpec().getSelector()))) {
      found.reject(
          "Service %s must select %s or etcd, and not be the operator's, which would undo the change; give the clients a Service of your own"
              .formatted(asked.service(), cluster));
    }
    return ofClients.stream().filter(this::leadsToCluster).map(each -> patch(each, found)).toList();
  }

  private boolean leadsToCluster(Service service) {
    return cluster.equals(service.getSpec().getSelector().get(Labels.CLUSTER))
        && service.getSpec().getPorts().stream().anyMatch(RollbackServices::isForClients);
  }

  private static boolean isForClients(ServicePort port) {
    return CLIENT_PORTS.contains(
        String.valueOf(
            port.getTargetPort() == null ? port.getPort() : port.getTargetPort().getValue()));
  }

  private boolean selectsEtcd(Map<String, ?> selector) {
    return !selector.isEmpty()
        && IntStream.range(0, pods.size())
            .anyMatch(at -> {
              var labels = new HashMap<>(pods.get(at).getMetadata().getLabels());
              labels.put("statefulset.kubernetes.io/pod-name", name(pods.get(at)));
              labels.put("apps.kubernetes.io/pod-index", Integer.toString(at));
              return labels.entrySet().containsAll(selector.entrySet());
            });
  }

  private Patch patch(Service service, Findings found) {
    Map<String, ?> selector = recorded(service, Labels.FORMER_SELECTOR);
    if (!selectsEtcd(selector)) {
      LabelSelector own = Objects.requireNonNull(objects.statefulSet()).getSpec().getSelector();
      selector = own.getMatchLabels();
      if (!own.getMatchExpressions().isEmpty()) {
        found.reject(
            "Service %s cannot take a selector with matchExpressions; put etcd's labels into its annotation %s, as JSON"
                .formatted(name(service), Labels.FORMER_SELECTOR));
      }
    }
    var edits = new ArrayList<>(List.of(Patch.set("/spec/selector", selector)));
    Map<String, Object> targets = recorded(service, Labels.FORMER_PORTS);
    List<ServicePort> ports = service.getSpec().getPorts();
    for (int at = 0; at < ports.size(); at++) {
      if (isForClients(ports.get(at))) {
        Integer port = ports.get(at).getPort();
        edits.add(Patch.require("/spec/ports/" + at + "/port", port));
        edits.add(
            Patch.set(
                "/spec/ports/" + at + "/targetPort",
                Objects.requireNonNullElse(targets.get(port.toString()), clientPort())));
      }
    }
    return new Patch(service, edits);
  }

  private int clientPort() {
    String urls = objects.settings(pods.getFirst()).partialValue("ETCD_LISTEN_CLIENT_URLS");
    return urls.matches(".*:\\d{1,5}") && !(urls + ",").contains(":" + Naming.CLIENT_PORT + ",")
        ? Integer.parseInt(urls.replaceFirst(".*:", ""))
        : Naming.CLIENT_PORT;
  }

  private static Map<String, Object> recorded(Service service, String annotation) {
    return new KubernetesSerialization()
        .unmarshal(
            service.getMetadata().getAnnotations().getOrDefault(annotation, "{}"),
            new TypeReference<Map<String, Object>>() {});
  }
}
