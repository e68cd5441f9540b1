/// The reconcilers for StoreCluster and StoreOperation, and the informer caches they read.
@NullMarked
package io.kvorum.operator.reconcile;

import org.jspecify.annotations.NullMarked;
