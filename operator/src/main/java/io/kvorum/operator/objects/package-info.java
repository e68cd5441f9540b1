/// Builds a cluster's Kubernetes objects from its spec, as pure functions.
///
/// [ClusterSettings] reads the spec, [PodTemplate] builds a member's Pod, and [PodRevision] decides
/// whether a Pod is up to date.
@NullMarked
package io.kvorum.operator.objects;

import org.jspecify.annotations.NullMarked;
