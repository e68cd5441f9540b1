/// etcdctl's commands for keys, watches, leases, locks, members, endpoints and authentication.
@NullMarked
package io.kvorum.node.ctl.v3;

import org.jspecify.annotations.NullMarked;
