/// Runs generated operation sequences on etcd and on Kvorum, and compares the responses. Also runs
/// the storage tests of Kubernetes.
@NullMarked
package io.kvorum.suite.conformance;

import org.jspecify.annotations.NullMarked;
