/// The file format of bbolt, etcd's storage engine: `BoltImage` writes a file in one pass, and
/// `BoltFile` reads one.
@NullMarked
package io.kvorum.node.etcdformat.bolt;

import org.jspecify.annotations.NullMarked;
