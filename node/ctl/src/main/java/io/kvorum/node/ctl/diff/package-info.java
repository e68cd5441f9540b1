/// `diff`: what has changed since a revision or a backup, and putting it back.
@NullMarked
package io.kvorum.node.ctl.diff;

import org.jspecify.annotations.NullMarked;
