package io.kvorum.node.storage.rocksdb;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lowers the priority of a thread on Linux. The JVM ignores Java's own priorities there, and
/// RocksDB offers only the lowest one, at which a busy machine would starve the thread.
public final class ThreadPriority {
  private static final Logger LOG = LoggerFactory.getLogger(ThreadPriority.class);

  /// A thread with this nice value gets a tenth of the time of a normal one, if both want it.
  private static final int NICE = 10;

  private ThreadPriority() {}

  @SuppressWarnings("restricted") // The launcher lets this program call native code.
  public static void lowerCurrent() {
    Linker linker = Linker.nativeLinker();
    try {
      var _ =
          (int)
              linker
                  .downcallHandle(
                      linker.defaultLookup().findOrThrow("setpriority"),
                      FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT))
                  .invokeExact(0, 0, NICE);
    } catch (Throwable unavailable) {
      LOG.debug("this thread keeps its priority", unavailable);
    }
  }
}
