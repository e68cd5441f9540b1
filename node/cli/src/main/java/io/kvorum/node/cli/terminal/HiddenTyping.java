package io.kvorum.node.cli.terminal;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicBoolean;

/// Turns off the echo of the terminal on standard input, until it is closed or the process ends.
///
/// The JDK's console does that only while standard output is a terminal too, so it would show the
/// password of `ctl --user root get key | less`.
final class HiddenTyping implements AutoCloseable {

  /// macOS has another `struct termios`, and Windows has none. They use the JDK's console.
  static final boolean IS_SUPPORTED = System.getProperty("os.name").equals("Linux");

  /// Linux's `struct termios` has 60 bytes, and its local modes are its fourth number.
  private static final int TERMIOS_INTS = 15;

  private static final int LOCAL_MODES = 3;
  private static final int ECHO = 8;
  private static final int STDIN = 0;
  private static final int TCSANOW = 0;

  private final MemorySegment termios = Arena.ofAuto().allocate(JAVA_INT, TERMIOS_INTS);
  private final AtomicBoolean hidden = new AtomicBoolean();

  private HiddenTyping() {}

  /// Does nothing unless `input` is standard input, and that is a terminal with an echo.
  static HiddenTyping on(InputStream input) throws IOException {
    var typing = new HiddenTyping();
    if (IS_SUPPORTED
        && input instanceof FileInputStream file
        && file.getFD().equals(FileDescriptor.in)
        && typing.load()
        && (typing.termios.getAtIndex(JAVA_INT, LOCAL_MODES) & ECHO) != 0) {
      // Ctrl-C must not leave the shell without an echo.
      Runtime.getRuntime().addShutdownHook(new Thread(typing::close, "echo"));
      typing.hidden.set(true);
      typing.toggleEcho();
    }
    return typing;
  }

  @Override
  public void close() {
    if (hidden.getAndSet(false)) {
      toggleEcho();
    }
  }

  /// Reads the terminal's settings. False if there is no terminal.
  private boolean load() {
    return call("tcgetattr", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS), STDIN, termios)
        == 0;
  }

  private synchronized void toggleEcho() {
    termios.setAtIndex(JAVA_INT, LOCAL_MODES, termios.getAtIndex(JAVA_INT, LOCAL_MODES) ^ ECHO);
    var type = FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS);
    // It fails only if the terminal has gone, and then nobody sees an echo.
    int _ = call("tcsetattr", type, STDIN, TCSANOW, termios);
  }

  @SuppressWarnings("restricted") // The launcher lets this program call native code.
  private static int call(String function, FunctionDescriptor type, Object... arguments) {
    Linker linker = Linker.nativeLinker();
    try {
      return (int)
          linker
              .downcallHandle(linker.defaultLookup().findOrThrow(function), type)
              .invokeWithArguments(arguments);
    } catch (Throwable e) {
      throw new IllegalStateException("every C library has " + function, e);
    }
  }
}
