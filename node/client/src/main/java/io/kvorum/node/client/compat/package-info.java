/// Failures as etcdctl reports them, with its exit codes and Go's text formats.
@NullMarked
package io.kvorum.node.client.compat;

import org.jspecify.annotations.NullMarked;
