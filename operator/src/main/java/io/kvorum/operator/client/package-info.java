/// The connection to the Kubernetes API, for the operator and the kubectl plugin.
@NullMarked
package io.kvorum.operator.client;

import org.jspecify.annotations.NullMarked;
