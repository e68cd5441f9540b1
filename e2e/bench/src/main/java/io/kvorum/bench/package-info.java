/// `kvorum bench`: load generators, a side-by-side comparison with etcd, and microbenchmarks.
@NullMarked
package io.kvorum.bench;

import org.jspecify.annotations.NullMarked;
