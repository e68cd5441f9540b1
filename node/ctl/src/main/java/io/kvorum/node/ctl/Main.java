package io.kvorum.node.ctl;

import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.ShutdownSignals;
import io.kvorum.node.net.background.BackgroundFailures;
import io.kvorum.node.net.dns.NameCache;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The entry point. It passes arguments and environment variables on as raw bytes.
///
/// The JVM decodes arguments in the locale's charset, which corrupts binary keys. On Linux the
/// original bytes are read from `/proc` instead.
public final class Main {

  /// Set in the image, where the command is a `#!` file: the kernel passes that file's path first.
  private static final String IN_IMAGE = "kvorum.in-image";

  private Main() {}

  public static void main(String[] args) {
    BackgroundFailures.exitAfter(failure -> failure.printStackTrace(System.err));
    NameCache.disable();
    var console =
        new Console(
            new FileInputStream(FileDescriptor.in),
            new ConsoleOutput(new FileOutputStream(FileDescriptor.out), isTerminal(1)),
            new ConsoleOutput(new FileOutputStream(FileDescriptor.err), isTerminal(2)),
            environment());
    var words = new ArrayList<>(words(args));
    if (Boolean.getBoolean(IN_IMAGE) && words.removeFirst().endsWith(UtilityCommands.NAME)) {
      words.addFirst(UtilityCommands.NAME);
    }
    ShutdownSignals.exit(Ctl.run(words, console));
  }

  /// The JDK knows only whether input and output are both terminals, and a call of `isatty` would
  /// slow down every start.
  private static boolean isTerminal(int descriptor) {
    try {
      String file = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor)).toString();
      return file.startsWith("/dev/pts/")
          || file.startsWith("/dev/tty")
          || file.equals("/dev/console");
    } catch (IOException _) {
      return false;
    }
  }

  private static List<String> words(String[] args) {
    List<String> raw = entries("/proc/self/cmdline");
    if (raw.size() > args.length) {
      return raw.subList(raw.size() - args.length, raw.size());
    }
    var words = new ArrayList<String>();
    for (String arg : args) {
      words.add(raw(arg));
    }
    return words;
  }

  private static Map<String, String> environment() {
    var environment = new HashMap<String, String>();
    System.getenv().forEach((name, value) -> environment.put(raw(name), raw(value)));
    for (String entry : entries("/proc/self/environ")) {
      int equals = entry.indexOf('=');
      if (equals > 0) {
        environment.put(entry.substring(0, equals), entry.substring(equals + 1));
      }
    }
    return environment;
  }

  /// Reads the NUL-terminated entries of a `/proc` file. Empty if the file cannot be read.
  private static List<String> entries(String file) {
    try {
      String text = Files.readString(Path.of(file), StandardCharsets.ISO_8859_1);
      return text.isEmpty()
          ? List.of()
          : List.of(text.substring(0, text.length() - 1).split("\0", -1));
    } catch (IOException e) {
      return List.of();
    }
  }

  private static String raw(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }
}
