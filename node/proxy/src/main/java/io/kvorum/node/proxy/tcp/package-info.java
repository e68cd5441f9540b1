/// The TCP gateway, as etcd's: forwards connections to members without reading them.
@NullMarked
package io.kvorum.node.proxy.tcp;

import org.jspecify.annotations.NullMarked;
