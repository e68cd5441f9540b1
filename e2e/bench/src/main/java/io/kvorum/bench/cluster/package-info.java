/// Starts a local cluster of etcd or Kvorum processes and reads its resource usage.
@NullMarked
package io.kvorum.bench.cluster;

import org.jspecify.annotations.NullMarked;
