/// The TCP gateway, like etcd's: forwards connections to members without parsing them.
@NullMarked
package io.kvorum.node.proxy.tcp;

import org.jspecify.annotations.NullMarked;
