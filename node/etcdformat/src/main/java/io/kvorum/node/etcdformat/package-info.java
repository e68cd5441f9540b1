/// etcd's backup format: the buckets and rows of its database, and the SHA-256 after it.
/// `EtcdBuckets` writes a backup; `BackupFile` and `BackupContents` read one.
@NullMarked
package io.kvorum.node.etcdformat;

import org.jspecify.annotations.NullMarked;
