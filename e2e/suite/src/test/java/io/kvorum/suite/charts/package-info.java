/// The Helm charts and what is made from them, without a Kubernetes.
@NullMarked
package io.kvorum.suite.charts;

import org.jspecify.annotations.NullMarked;
