/// The v2 proxy, like etcd's: forwards HTTP requests to members.
@NullMarked
package io.kvorum.node.proxy.v2;

import org.jspecify.annotations.NullMarked;
