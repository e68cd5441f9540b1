/// What the machine lets this process have, and how it is shared out.
@NullMarked
package io.kvorum.node.runtime.limits;

import org.jspecify.annotations.NullMarked;
