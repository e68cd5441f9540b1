package io.kvorum.node.net.process;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/// Ends the process at once, without shutdown hooks.
///
/// The JVM's exit, `halt` included, runs the exit handlers of native libraries. RocksDB's handler
/// waits for its threads, and one of them may be waiting to enter the JVM. That deadlock would keep
/// the data directory locked. So a process that uses RocksDB calls `_exit` directly.
public final class Halt {
  private static volatile boolean skipsExitHandlers;

  private Halt() {}

  /// Makes [#now] call `_exit`. Until then, it calls no native code.
  public static void skipExitHandlers() {
    skipsExitHandlers = true;
  }

  public static boolean skipsExitHandlers() {
    return skipsExitHandlers;
  }

  public static void now(int code) {
    try {
      if (skipsExitHandlers) {
        exitFunction().invokeExact(code);
      }
    } catch (Throwable _) {
      // The function is missing, or there is no memory to look it up.
    }
    Runtime.getRuntime().halt(code);
  }

  /// Looks up `_exit`, which takes the exit code.
  @SuppressWarnings("restricted") // The launcher lets this program call native code.
  public static MethodHandle exitFunction() {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow("_exit"),
        FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT));
  }
}
