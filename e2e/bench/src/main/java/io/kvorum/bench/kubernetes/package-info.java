/// `bench kubernetes`: the load that the API servers of a Kubernetes cluster put on their store,
/// and the search for the largest cluster that a store can serve. `KubernetesModel` has the rates
/// and sizes.
@NullMarked
package io.kvorum.bench.kubernetes;

import org.jspecify.annotations.NullMarked;
