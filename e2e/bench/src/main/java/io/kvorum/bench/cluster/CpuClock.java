package io.kvorum.bench.cluster;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/// Reads a process's CPU time in nanoseconds. `/proc` has it only in steps of 10 ms, or without the
/// threads that have ended.
final class CpuClock {

  @SuppressWarnings("restricted")
  private static final MethodHandle GET_TIME =
      Linker.nativeLinker()
          .downcallHandle(
              Linker.nativeLinker().defaultLookup().findOrThrow("clock_gettime"),
              FunctionDescriptor.of(
                  ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS));

  private CpuClock() {}

  static double seconds(long pid) {
    // This is what clock_getcpuclockid returns on Linux.
    int clock = (~(int) pid << 3) | 2;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment time = arena.allocate(ValueLayout.JAVA_LONG, 2);
      if ((int) GET_TIME.invokeExact(clock, time) == 0) {
        return time.getAtIndex(ValueLayout.JAVA_LONG, 0)
            + time.getAtIndex(ValueLayout.JAVA_LONG, 1) / 1e9;
      }
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call clock_gettime", e);
    }
    throw new IllegalStateException("process " + pid + " has ended");
  }
}
