package io.kvorum.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RequestOp;

/// One Kubernetes object, and the revision that the API servers' caches hold for it.
final class RegistryObject {

  private final RegistryResource resource;
  private final long number;

  /// The revision of its last write, or 0 if it does not exist.
  private long revision;

  RegistryObject(RegistryResource resource, long number) {
    this.resource = resource;
    this.number = number;
  }

  RegistryResource resource() {
    return resource;
  }

  ByteString key() {
    return resource.key(number);
  }

  long revision() {
    return revision;
  }

  void storedAt(long newRevision) {
    revision = newRevision;
  }

  /// A put of a new value.
  ///
  /// @param lease 0 for none
  RequestOp put(long lease) {
    var put = PutRequest.newBuilder().setKey(key()).setValue(resource.newValue()).setLease(lease);
    return RequestOp.newBuilder().setRequestPut(put).build();
  }
}
