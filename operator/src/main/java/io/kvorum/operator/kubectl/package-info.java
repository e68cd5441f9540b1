/// The plugin `kubectl kvorum`, a separate program that shares the operator's code. It talks only
/// to the Kubernetes API, with the caller's permissions. It connects to no Pod and reads no Secret.
@NullMarked
package io.kvorum.operator.kubectl;

import org.jspecify.annotations.NullMarked;
