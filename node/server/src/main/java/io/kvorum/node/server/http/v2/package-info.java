/// etcd's v2 API over plain HTTP: the key tree, members and statistics.
@NullMarked
package io.kvorum.node.server.http.v2;

import org.jspecify.annotations.NullMarked;
