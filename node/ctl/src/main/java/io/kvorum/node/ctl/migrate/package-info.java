/// `migrate`, which connects the rules of `node/standby` to real stores, and `make-mirror`.
@NullMarked
package io.kvorum.node.ctl.migrate;

import org.jspecify.annotations.NullMarked;
