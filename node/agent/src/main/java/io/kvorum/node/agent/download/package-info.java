/// Downloads a member's snapshot into a file, and checks its hash.
@NullMarked
package io.kvorum.node.agent.download;

import org.jspecify.annotations.NullMarked;
