/// Reads passwords and lists as people save and type them, in the same way for all programs.
@NullMarked
package io.kvorum.node.net.text;

import org.jspecify.annotations.NullMarked;
