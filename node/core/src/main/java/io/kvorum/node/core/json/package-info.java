/// JSON strings, escaped as etcd's encoder escapes them.
@NullMarked
package io.kvorum.node.core.json;

import org.jspecify.annotations.NullMarked;
