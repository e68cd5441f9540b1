/// The log's files on a real disk.
@NullMarked
package io.kvorum.node.storage.log;

import org.jspecify.annotations.NullMarked;
