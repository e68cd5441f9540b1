/// The client for API v2 (`ETCDCTL_API=2`), with its own commands, flags and exit codes.
@NullMarked
package io.kvorum.node.ctl.v2;

import org.jspecify.annotations.NullMarked;
