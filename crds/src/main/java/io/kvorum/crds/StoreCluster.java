package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Singular;
import io.fabric8.kubernetes.model.annotation.Version;

/// A replicated key-value store cluster: its desired state and its observed state.
@JsonClassDescription(
    "A StoreCluster is a replicated key-value store with the etcd API. The operator"
        + " creates, scales, repairs and upgrades its members.")
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("storeclusters")
@Singular("storecluster")
@ShortNames("kvc")
@AdditionalPrinterColumn(
    name = "Health",
    jsonPath = ".status.health",
    type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
    name = "Ready",
    jsonPath = ".status.readyReplicas",
    type = AdditionalPrinterColumn.Type.INTEGER)
@AdditionalPrinterColumn(
    name = "Desired",
    jsonPath = ".spec.replicas",
    type = AdditionalPrinterColumn.Type.INTEGER)
@AdditionalPrinterColumn(
    name = "Tolerates",
    getDescription =
        "Number of failures that the store would survive now. At 0 the next one can stop it.",
    jsonPath = ".status.failuresTolerated",
    type = AdditionalPrinterColumn.Type.INTEGER)
@AdditionalPrinterColumn(
    name = "Leader",
    jsonPath = ".status.leader",
    type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
    name = "Version",
    jsonPath = ".status.version",
    type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
    name = "Reason",
    jsonPath = ".status.conditions[?(@.type==\"Ready\")].reason",
    type = AdditionalPrinterColumn.Type.STRING,
    priority = 1)
@AdditionalPrinterColumn(
    name = "Message",
    jsonPath = ".status.conditions[?(@.type==\"Ready\")].message",
    type = AdditionalPrinterColumn.Type.STRING,
    priority = 1)
@AdditionalPrinterColumn(
    name = "Status-Age",
    getDescription =
        "Time since the operator last confirmed this row. It does so once a minute, so more than two minutes means that no operator is running.",
    jsonPath = ".status.observedTime",
    type = AdditionalPrinterColumn.Type.DATE)
@AdditionalPrinterColumn(
    name = "Age",
    jsonPath = ".metadata.creationTimestamp",
    type = AdditionalPrinterColumn.Type.DATE)
@ValidationRule(
    value = "self.metadata.name.size() <= 40",
    message =
        "metadata.name: must be at most 40 characters, because Pod names and host"
            + " names are derived from it")
@ValidationRule(
    value = "self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
    message =
        "metadata.name: must start with a lowercase letter, contain only lowercase"
            + " letters, digits and '-', and not end with '-'")
@ValidationRule(
    value =
        "!has(self.spec.service.name) || self.spec.service.name != self.metadata.name + '-peer'",
    message = "spec.service.name: this is the name of the members' own Service; choose another")
public final class StoreCluster extends CustomResource<StoreClusterSpec, StoreClusterStatus>
    implements Namespaced {

  private static final long serialVersionUID = 1L;
}
