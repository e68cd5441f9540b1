/// Tests of the Helm charts and the files generated from them. They need no Kubernetes.
@NullMarked
package io.kvorum.suite.charts;

import org.jspecify.annotations.NullMarked;
