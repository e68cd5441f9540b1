/// Clients that record their operations, and the checkers of the recorded history.
@NullMarked
package io.kvorum.suite.history;

import org.jspecify.annotations.NullMarked;
