/// `migrate`, which connects the rules of `node/standby` to real stores.
@NullMarked
package io.kvorum.node.agent.migration;

import org.jspecify.annotations.NullMarked;
