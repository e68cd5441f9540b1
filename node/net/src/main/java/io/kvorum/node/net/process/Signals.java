package io.kvorum.node.net.process;

import java.lang.reflect.Proxy;
import java.util.function.IntConsumer;

/// Handles the signals that stop a process.
///
/// A shutdown hook is not enough: the JVM then exits with code 143 and ignores a second signal. The
/// JDK's signal API is unsupported, so it is called by reflection. Without it the JVM's default
/// behaviour applies.
public final class Signals {

  private static final int SIGHUP = 1;
  public static final int SIGINT = 2;
  public static final int SIGTERM = 15;

  private Signals() {}

  /// Passes the number of every SIGTERM, SIGINT and SIGHUP to a listener. An ignored signal, such
  /// as SIGHUP under `nohup`, stays ignored.
  public static void listen(IntConsumer listener) {
    handle("TERM", SIGTERM, listener);
    handle("INT", SIGINT, listener);
    handle("HUP", SIGHUP, listener);
  }

  /// The exit code of a process that this signal ends.
  public static int exitCode(int signal) {
    return 128 + signal;
  }

  private static void handle(String name, int number, IntConsumer listener) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Object proxy =
          Proxy.newProxyInstance(
              Signals.class.getClassLoader(),
              new Class<?>[] {handler},
              (self, method, arguments) ->
                  switch (method.getName()) {
                    case "handle" -> {
                      listener.accept(number);
                      yield null;
                    }
                    case "hashCode" -> System.identityHashCode(self);
                    case "equals" -> arguments != null && isSame(self, arguments[0]);
                    case String _ -> name;
                  });
      signal
          .getMethod("handle", signal, handler)
          .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
    } catch (ReflectiveOperationException | RuntimeException _) {
      // The API is missing, or -Xrs is set. The JVM's default handling applies.
    }
  }

  @SuppressWarnings("ReferenceEquality") // The proxy's own equals would recurse.
  private static boolean isSame(Object self, Object other) {
    return self == other;
  }
}
