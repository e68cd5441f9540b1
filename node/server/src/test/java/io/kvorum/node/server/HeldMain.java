package io.kvorum.node.server;

import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.transport.process.ProcessExit;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// A process that ends while a thread of RocksDB has called into the JVM and does not come back.
public final class HeldMain {

  static final int EXIT_CODE = 3;

  private HeldMain() {}

  /// Ends as soon as RocksDB has called.
  ///
  /// @param args the directory of the state
  public static void main(String[] args) throws RocksDBException, InterruptedException {
    RocksStore.prepare();
    var listener = new Held();
    try (var options = new Options().setCreateIfMissing(true).setListeners(List.of(listener));
        RocksDB db = RocksDB.open(options, args[0]);
        var flush = new FlushOptions().setWaitForFlush(false)) {
      db.put(new byte[1], new byte[1]);
      db.flush(flush);
      listener.called.await();
      ProcessExit.now(EXIT_CODE);
    }
  }

  private static final class Held extends AbstractEventListener {
    private final CountDownLatch called = new CountDownLatch(1);

    Held() {
      super(EnabledEventCallback.ON_FLUSH_BEGIN);
    }

    @Override
    public void onFlushBegin(RocksDB db, FlushJobInfo info) {
      called.countDown();
      while (true) {
        LockSupport.park();
      }
    }
  }
}
