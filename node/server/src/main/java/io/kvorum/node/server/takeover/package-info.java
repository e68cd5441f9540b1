/// The start of a member on a directory that etcd's `snapshot restore` has made.
@NullMarked
package io.kvorum.node.server.takeover;

import org.jspecify.annotations.NullMarked;
