/// The commands that copy one running cluster to another: `migrate` and `make-mirror`.
@NullMarked
package io.kvorum.node.ctl.migrate;

import org.jspecify.annotations.NullMarked;
