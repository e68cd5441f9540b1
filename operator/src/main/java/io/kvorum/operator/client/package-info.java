/// What the operator and the kubectl plugin share: the Kubernetes client and the version.
@NullMarked
package io.kvorum.operator.client;

import org.jspecify.annotations.NullMarked;
