package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.Singular;
import io.fabric8.kubernetes.model.annotation.Version;

/// What the operator must remember of a StoreCluster or a StoreBackupSchedule. It is not a
/// ConfigMap, because whoever could write it could run any Pod.
@JsonClassDescription(
    "Internal: a StoreState is what the operator must remember of a StoreCluster or a StoreBackupSchedule. Do not create, edit or delete it.")
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("storestates")
@Singular("storestate")
@AdditionalPrinterColumn(
    name = "Age",
    jsonPath = ".metadata.creationTimestamp",
    type = AdditionalPrinterColumn.Type.DATE)
public final class StoreState extends CustomResource<StoreStateSpec, Void> implements Namespaced {
  private static final long serialVersionUID = 1L;
}
