/// The model of Kubernetes and the store: what each step changes, as pure functions. [Effects]
/// applies them to an observation, and the simulations to their own objects.
@NullMarked
package io.kvorum.operator.model.effects;

import org.jspecify.annotations.NullMarked;
