/// Members: how they are observed, and the rules that add, repair, restart, suspend and remove
/// them.
@NullMarked
package io.kvorum.operator.members;

import org.jspecify.annotations.NullMarked;
