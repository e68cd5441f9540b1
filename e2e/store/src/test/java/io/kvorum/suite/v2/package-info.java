/// Compares API v2 with etcd's.
@NullMarked
package io.kvorum.suite.v2;

import org.jspecify.annotations.NullMarked;
