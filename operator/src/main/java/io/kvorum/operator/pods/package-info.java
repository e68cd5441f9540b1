/// Builds a cluster's Kubernetes objects from its spec, as pure functions.
///
/// [ClusterSettings] applies the spec's defaults, [PodTemplate] builds a member's Pod, and
/// [PodRevision] decides whether a Pod is up to date.
@NullMarked
package io.kvorum.operator.pods;

import org.jspecify.annotations.NullMarked;
