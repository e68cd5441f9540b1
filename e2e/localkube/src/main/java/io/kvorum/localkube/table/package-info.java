/// The tables that `kubectl get` prints, and the columns of each resource.
@NullMarked
package io.kvorum.localkube.table;

import org.jspecify.annotations.NullMarked;
