package io.kvorum.suite.conformance;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Generates sequences whose sizes are on either side of the thresholds at which a member takes
/// another way. Each fills the store, and then sends heavy requests around compactions.
///
/// Its requests are valid, so that they get far. [Generator] draws the invalid ones.
final class ThresholdGenerator {

  /// A range leaves the event loop (64), becomes a list or a listing (100), is deleted in portions
  /// (1,000), spans buckets of the key counts (1,024), and becomes a scan (1,100).
  private static final int[] KEYS = {4, 64, 100, 1_000, 1_024, 1_100};

  /// A value leaves the row of its key (512 bytes), makes a request large (8 KiB), is not cached by
  /// the applier (16 KiB), and is not read ahead (128 KiB).
  private static final int[] VALUE_BYTES = {8, 512, 8 << 10, 16 << 10, 128 << 10};

  /// A response takes memory from the pool (8 KiB), is not applied (256 KiB) or read (512 KiB) on
  /// the event loop, and is sent in chunks (8 MiB).
  private static final int[] TOTAL_BYTES = {8 << 10, 256 << 10, 512 << 10, 8 << 20};

  /// A transaction gets a dry run and a read limit with more than 4 ranges or 400 operations.
  private static final int[] RANGES = {4, 4, 12};

  private static final int OPERATIONS = 400;

  /// The positions of a key's versions move to a row of their own after some dozens.
  private static final int[] VERSIONS = {2, 3, 60};

  private static final int MAX_BRANCH = 100;
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  /// Keeps a sequence quick. The limits of a member have tests of their own.
  private static final int MAX_RESPONSE_BYTES = 12 << 20;

  private static final int REQUESTS = 12;
  private static final ByteString FIRST = ByteString.copyFromUtf8("k");
  private static final ByteString END = ByteString.copyFromUtf8("l");

  private final RandomGenerator random;
  private final List<SequenceStep> steps = new ArrayList<>();
  private final int keys;
  private final int valueBytes;

  /// At least the sequence's revision. Rejected writes make it larger.
  private int revisions;

  private int compacted;
  private int values;
  private boolean hasUsers;

  ThresholdGenerator(RandomGenerator random) {
    this.random = random;
    if (oneIn(2)) {
      keys = around(KEYS);
      valueBytes = Math.min(around(VALUE_BYTES), (1 << 20) / keys);
    } else if (oneIn(2)) {
      keys = 2 + random.nextInt(6);
      valueBytes = around(VALUE_BYTES);
    } else {
      keys = 10 + random.nextInt(50);
      valueBytes = (int) (oneOf(TOTAL_BYTES) * random.nextDouble(0.7, 1.2) / keys);
    }
  }

  List<SequenceStep> sequence() {
    fill();
    if (oneIn(2)) {
      addUsers();
    }
    for (int i = 0; i < REQUESTS; i++) {
      if (i == 2 || oneIn(8)) {
        compact();
      }
      switch (random.nextInt(8)) {
        case 0, 1 -> call("KV/Range", range(1));
        case 2 -> write("KV/DeleteRange", delete());
        case 3 -> write("KV/Put", put(key()).toBuilder().setPrevKv(true).build());
        case 4 -> call("KV/Txn", heavy(List.of()));
        default -> write("KV/Txn", heavy(List.of(change())));
      }
    }
    // The same bound as for responses, because each event is a line of text.
    if ((long) keys * valueBytes < MAX_REQUEST_BYTES) {
      var all = WatchCreateRequest.newBuilder().setKey(FIRST).setRangeEnd(END);
      all.setStartRevision(compacted + 1).setPrevKv(oneIn(2));
      steps.add(new SequenceStep.Watch(Server.ROOT, all.build()));
    }
    return steps;
  }

  /// Puts all keys, and then the first one again and again.
  private void fill() {
    int perRequest = Math.clamp(MAX_REQUEST_BYTES / (valueBytes + 1), 1, MAX_BRANCH);
    for (int from = 0; from < keys; from += perRequest) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = from; i < Math.min(keys, from + perRequest); i++) {
        txn.addSuccessBuilder().setRequestPut(put(key(i)));
      }
      write("KV/Txn", txn.build());
    }
    for (int i = valueBytes > 16 << 10 ? 2 : oneOf(VERSIONS); i > 0; i--) {
      write("KV/Put", put(key(0)));
    }
  }

  /// The user `u` may read and write all keys or a part of them, and `v` has no role.
  private void addUsers() {
    var users = new UserGenerator(random, () -> FIRST, () -> oneIn(4) ? key() : END);
    steps.add(UserGenerator.addUser("v"));
    steps.addAll(users.beginning());
    if (oneIn(2)) {
      var all = Permission.newBuilder().setKey(FIRST).setRangeEnd(END);
      var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("a");
      grant.setPerm(all.setPermType(Permission.Type.READWRITE));
      steps.add(new SequenceStep.Call(Server.ROOT, "Auth/RoleGrantPermission", grant.build()));
    }
    hasUsers = true;
  }

  private void compact() {
    compacted = Math.max(compacted, revisions - random.nextInt(2));
    var request = CompactionRequest.newBuilder().setRevision(compacted).setPhysical(!oneIn(4));
    steps.add(new SequenceStep.Call(hasUsers ? Server.ROOT : "", "KV/Compact", request.build()));
  }

  private void write(String method, Message request) {
    call(method, request);
    revisions++;
  }

  private void call(String method, Message request) {
    String user = hasUsers ? List.of(Server.ROOT, "u", "u", "v").get(random.nextInt(4)) : "";
    steps.add(new SequenceStep.Call(user, method, request));
  }

  /// Has the changes among its ranges, or among reads of single keys.
  private TxnRequest heavy(List<RequestOp> changes) {
    var operations = new ArrayList<RequestOp>();
    boolean hasManyRanges = !oneIn(4);
    int count = hasManyRanges ? around(RANGES) : around(OPERATIONS - 2 * OPERATIONS / MAX_BRANCH);
    Supplier<RangeRequest> read = () -> hasManyRanges ? range(count) : get(count);
    for (int i = 0; i < count; i++) {
      operations.add(RequestOp.newBuilder().setRequestRange(read.get()).build());
    }
    if (oneIn(2)) {
      var old = RangeRequest.newBuilder().setKey(key(0)).setRevision(revision());
      operations.add(RequestOp.newBuilder().setRequestRange(old).build());
    }
    changes.forEach(change -> operations.add(random.nextInt(operations.size() + 1), change));
    TxnRequest.Builder txn = nested(operations).toBuilder();
    if (oneIn(3)) {
      // The branch that is not taken has reads that would fail.
      txn.addCompare(compare());
      txn.addFailureBuilder().setRequestRange(range(count));
    }
    return txn.build();
  }

  private static TxnRequest nested(List<RequestOp> operations) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    if (operations.size() <= MAX_BRANCH) {
      return txn.addAllSuccess(operations).build();
    }
    for (int from = 0; from < operations.size(); from += MAX_BRANCH) {
      List<RequestOp> part =
          operations.subList(from, Math.min(operations.size(), from + MAX_BRANCH));
      txn.addSuccessBuilder().setRequestTxn(nested(part));
    }
    return txn.build();
  }

  private Compare compare() {
    var compare = Compare.newBuilder().setKey(key()).setRangeEnd(oneIn(2) ? END : ByteString.EMPTY);
    compare.setResult(oneIn(2) ? Compare.CompareResult.GREATER : Compare.CompareResult.LESS);
    return oneIn(2)
        ? compare.setTarget(Compare.CompareTarget.VALUE).setValue(FIRST).build()
        : compare.setTarget(Compare.CompareTarget.MOD).setModRevision(revision()).build();
  }

  private RequestOp change() {
    return oneIn(3)
        ? RequestOp.newBuilder().setRequestDeleteRange(delete()).build()
        : RequestOp.newBuilder().setRequestPut(put(key())).build();
  }

  /// @param count how many such reads the request has
  private RangeRequest get(int count) {
    return RangeRequest.newBuilder()
        .setKey(key())
        .setKeysOnly((long) count * valueBytes > MAX_RESPONSE_BYTES)
        .build();
  }

  /// @param count how many such reads the request has
  private RangeRequest range(int count) {
    var range = RangeRequest.newBuilder().setKey(oneIn(3) ? key() : FIRST).setRangeEnd(END);
    range.setKeysOnly(oneIn(5)).setCountOnly(oneIn(8)).setSerializable(oneIn(3));
    if (oneIn(1 + 2 * count)) {
      range.setRevision(revision());
    }
    if (oneIn(4)) {
      range.setLimit(around(KEYS));
    }
    if (oneIn(5)) {
      range.setSortOrder(RangeRequest.SortOrder.DESCEND);
    }
    if (oneIn(6)) {
      range.setMinModRevision(revision());
    }
    if ((long) count * keys * valueBytes > MAX_RESPONSE_BYTES && !range.getKeysOnly()) {
      range.setLimit(Math.max(1, MAX_RESPONSE_BYTES / count / valueBytes));
    }
    return range.build();
  }

  private DeleteRangeRequest delete() {
    int from = oneIn(4) ? 0 : random.nextInt(keys);
    return DeleteRangeRequest.newBuilder()
        .setKey(key(from))
        .setRangeEnd(oneIn(4) ? END : key(from + 2))
        .setPrevKv(oneIn(2))
        .build();
  }

  private PutRequest put(ByteString key) {
    String value = (values++ + " ").repeat(valueBytes).substring(0, valueBytes);
    return PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value)).build();
  }

  private ByteString key() {
    return key(random.nextInt(keys));
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k%04d".formatted(number));
  }

  /// Just below, at or above the compact revision or the current one, or any.
  private long revision() {
    int near = oneIn(3) ? revisions : compacted;
    return Math.max(1, oneIn(4) ? random.nextInt(revisions + 1) : near + random.nextInt(-2, 2));
  }

  private int around(int... thresholds) {
    return oneOf(thresholds) + random.nextInt(-1, 3);
  }

  private int oneOf(int... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }
}
