package io.kvorum.node.datadir;

import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.etcdformat.EtcdBuckets;
import io.kvorum.node.etcdformat.bolt.BoltImage;

/// A state in etcd's file format.
public final class BackupImage {

  private BackupImage() {}

  /// Lays out the backup of a view, without the hash that follows it.
  public static BoltImage of(ReadView view, String apiVersion) {
    String downgrade = DowngradeRecord.target(view).orElse("");
    return BoltImage.layOut(
        new EtcdBuckets(view, StateHolder.cluster(view), apiVersion, downgrade).all());
  }
}
