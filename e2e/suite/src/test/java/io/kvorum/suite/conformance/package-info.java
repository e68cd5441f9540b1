/// Runs generated operation sequences on etcd and on Kvorum, and compares the responses.
@NullMarked
package io.kvorum.suite.conformance;

import org.jspecify.annotations.NullMarked;
