/// The custom resource types: what users write and what the operator reports.
///
/// To add a field to StoreCluster:
///
/// 1. Add it to [StoreClusterSpec] or one of its nested specs, with a `@JsonPropertyDescription`.
/// 2. Run `./kvorum test CrdYamlTest -- -Dgolden=rewrite` to regenerate the CRD and the reference
///    page.
/// 3. Read it, with its default, in the operator's `pods.ClusterSettings`.
/// 4. Use it. An etcd flag goes into `pods.MemberArguments`, another part of the Pod into
///    `pods.PodTemplate`, and an input of the planner into `plan.DesiredState`.
/// 5. If a new top-level field changes the Pods, add it to `ClusterSettings.specOfPods`. Otherwise
///    editing it restarts no member.
@NullMarked
package io.kvorum.crds;

import org.jspecify.annotations.NullMarked;
