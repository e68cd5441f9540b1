/// Work that nobody waits for: how it is scheduled, and what happens when it fails.
@NullMarked
package io.kvorum.node.net.background;

import org.jspecify.annotations.NullMarked;
