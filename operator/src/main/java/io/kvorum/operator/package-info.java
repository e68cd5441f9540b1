/// The operator as a process: its entry point, flags, startup checks, leader election and health
/// endpoints.
///
/// `docs/develop/operator.md` is the map of the other packages.
@NullMarked
package io.kvorum.operator;

import org.jspecify.annotations.NullMarked;
