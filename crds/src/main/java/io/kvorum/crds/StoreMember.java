package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Singular;
import io.fabric8.kubernetes.model.annotation.Version;

/// The operator's record of one member. It is created before the member is added and before its
/// Pod, so that a restarted operator can resume. Users should not edit it.
@JsonClassDescription(
    "Internal: a StoreMember is the operator's record of one member of a StoreCluster. Do not"
        + " create or edit it.")
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("storemembers")
@Singular("storemember")
@ShortNames("kvm")
@AdditionalPrinterColumn(
    name = "Cluster",
    jsonPath = ".spec.clusterRef.name",
    type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
    name = "Phase",
    jsonPath = ".spec.observed.phase",
    type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
    name = "MemberID",
    jsonPath = ".spec.observed.memberID",
    type = AdditionalPrinterColumn.Type.STRING)
@AdditionalPrinterColumn(
    name = "Message",
    jsonPath = ".spec.observed.message",
    type = AdditionalPrinterColumn.Type.STRING,
    priority = 1)
@AdditionalPrinterColumn(
    name = "Age",
    jsonPath = ".metadata.creationTimestamp",
    type = AdditionalPrinterColumn.Type.DATE)
public final class StoreMember extends CustomResource<StoreMemberSpec, Void> implements Namespaced {

  private static final long serialVersionUID = 1L;
}
