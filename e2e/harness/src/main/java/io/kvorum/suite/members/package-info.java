/// Clusters of member processes without Kubernetes, tested with etcdctl and other clients.
@NullMarked
package io.kvorum.suite.members;

import org.jspecify.annotations.NullMarked;
