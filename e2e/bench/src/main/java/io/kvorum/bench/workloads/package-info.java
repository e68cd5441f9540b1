/// Draws workloads from a seed, runs them on etcd and Kvorum, and ranks where Kvorum does worse.
@NullMarked
package io.kvorum.bench.workloads;

import org.jspecify.annotations.NullMarked;
