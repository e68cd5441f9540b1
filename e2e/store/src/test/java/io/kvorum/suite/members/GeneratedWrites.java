package io.kvorum.suite.members;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;

/// Writes revisions of every shape and size, and reads a store's history of events.
final class GeneratedWrites implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(10);

  private final ManagedChannel channel;
  private final RandomGenerator random;
  private int serial;

  GeneratedWrites(String endpoint, RandomGenerator random) {
    this.random = random;
    channel =
        Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  void writeEachKind() {
    for (int round = 0; round < 100; round++) {
      putAndDelete();
    }
    kv().put(put("largest", (3 << 19) - 200, 0));
    endWideLease();
  }

  void writeAny() {
    int kind = random.nextInt(2_000);
    if (kind < 1) {
      endWideLease();
    } else if (kind < 100) {
      putAndDelete();
    } else if (kind < 200) {
      kv().put(put(anyKey(), 10, grant(random.nextInt(2, 6))));
    } else if (kind < 600) {
      String prefix = "k/" + random.nextInt(500);
      kv().txn(
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestPut(put("txn/" + anyKey(), 50, 0)))
                  .addSuccess(
                      RequestOp.newBuilder().setRequestDeleteRange(delete(prefix, prefix + "~")))
                  .build());
    } else {
      kv().put(put(anyKey(), random.nextInt(1 << random.nextInt(kind < 620 ? 21 : 12)), 0));
    }
  }

  /// A small request overtakes a large one, if both are under way.
  private void putAndDelete() {
    String key = "short/" + serial++;
    kv().put(put(key, 20_000, 0));
    kv().deleteRange(delete(key, ""));
    kv().put(put(key + "/x", 1, 0));
  }

  /// One revision of 3 MB, whose keys lie between others.
  private void endWideLease() {
    long lease = grant(3_600);
    for (int batch = 0; batch < 30; batch++) {
      var txn = TxnRequest.newBuilder();
      for (int i = 0; i < 100; i++) {
        txn.addSuccessBuilder()
            .setRequestPut(put("wide/%d/%1000d".formatted(batch, i), 0, i % 10 == 0 ? 0 : lease));
      }
      kv().txn(txn.build());
    }
    LeaseGrpc.newBlockingStub(channel)
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  void writeBeyond(long revision) {
    for (long at = revision(); at <= revision + 10; at++) {
      kv().put(put("other/" + at, 1, 0));
    }
  }

  /// Waits until all leases have expired, and returns the last revision.
  long finish() {
    Await.until(
        "all leases have expired",
        BOUND,
        () ->
            LeaseGrpc.newBlockingStub(channel)
                    .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                    .getLeasesCount()
                == 0);
    return revision();
  }

  private long revision() {
    return kv().range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("any")).build())
        .getHeader()
        .getRevision();
  }

  /// The number and the checksum of all events up to a revision. It waits for that revision.
  String history(long last) throws StatusException, InterruptedException {
    var watch = WatchGrpc.newBlockingV2Stub(channel).withDeadlineAfter(BOUND).watch();
    ByteString all = ByteString.copyFrom(new byte[1]);
    watch.write(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(all).setRangeEnd(all).setStartRevision(1))
            .build());
    var checksum = new CRC32C();
    long events = 0;
    for (long at = 0; at < last; ) {
      for (Event event : watch.read().getEventsList()) {
        at = event.getKv().getModRevision();
        checksum.update(event.toByteArray());
        events++;
      }
    }
    watch.cancel("done", null);
    return "%d events with the checksum %x".formatted(events, checksum.getValue());
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withWaitForReady().withDeadlineAfter(BOUND);
  }

  private long grant(long seconds) {
    return LeaseGrpc.newBlockingStub(channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build())
        .getID();
  }

  private String anyKey() {
    return "k/" + random.nextInt(500);
  }

  private PutRequest put(String key, int bytes, long lease) {
    var value = new byte[bytes];
    random.nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(value))
        .setLease(lease)
        .build();
  }

  private static DeleteRangeRequest delete(String key, String end) {
    return DeleteRangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(end))
        .build();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
