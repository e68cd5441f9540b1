/// `kubectl kvorum`: a program of its own that shares the operator's code. It talks only to the
/// Kubernetes API, with the caller's rights. It reaches no Pod and reads no Secret.
@NullMarked
package io.kvorum.operator.kubectl;

import org.jspecify.annotations.NullMarked;
