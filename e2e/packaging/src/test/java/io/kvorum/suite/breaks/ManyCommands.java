package io.kvorum.suite.breaks;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A program that runs many command lines of ctl or the plugin in one JVM, because a start for each
/// would take minutes. It has the class path of the version under test, so it calls what their
/// `main` calls by reflection, and must know that method in the last release too.
final class ManyCommands {

  private ManyCommands() {}

  /// The arguments are `ctl` or `kubectl`, a directory, and the command lines, which may begin with
  /// variables. Line N leaves its output in `N.out`, or in `N.failed` if it fails.
  static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    for (int at = 2; at < arguments.length; at++) {
      var words = new ArrayList<>(List.of(arguments[at].split(" ", -1)));
      var variables = new HashMap<>(System.getenv());
      while (words.getFirst().matches("[A-Z_]+=.*")) {
        String[] variable = words.removeFirst().split("=", 2);
        variables.put(variable[0], variable[1]);
      }
      var output = new ByteArrayOutputStream();
      var errors = new ByteArrayOutputStream();
      boolean succeeded =
          arguments[0].equals("ctl")
              ? ctl(words, variables, output, errors)
              : plugin(words, output, errors);
      Files.write(
          Path.of(arguments[1], (at - 2) + (succeeded ? ".out" : ".failed")),
          (succeeded ? output : errors).toByteArray());
    }
    // ctl's shutdown hook would take an exit for a signal, and change its code.
    Runtime.getRuntime().halt(0);
  }

  private static boolean ctl(
      List<String> words, Map<String, String> variables, OutputStream output, OutputStream errors)
      throws ReflectiveOperationException {
    Class<?> stream = Class.forName("io.kvorum.node.cli.terminal.ConsoleOutput");
    Constructor<?> wrap = stream.getConstructor(OutputStream.class);
    Class<?> console = Class.forName("io.kvorum.node.cli.terminal.Console");
    Method run =
        Class.forName("io.kvorum.node.ctl.Ctl").getDeclaredMethod("run", List.class, console);
    run.setAccessible(true);
    Object streams =
        console
            .getConstructor(InputStream.class, stream, stream, Map.class)
            .newInstance(
                InputStream.nullInputStream(),
                wrap.newInstance(output),
                wrap.newInstance(errors),
                variables);
    return run.invoke(null, words, streams).equals(run.getReturnType().getField("OK").get(null));
  }

  private static boolean plugin(List<String> words, OutputStream output, OutputStream errors)
      throws ReflectiveOperationException {
    Class<?> shell = Class.forName("io.kvorum.plugin.Shell");
    Constructor<?> newShell = shell.getDeclaredConstructor(Path.class, BufferedReader.class);
    newShell.setAccessible(true);
    Method run =
        Class.forName("io.kvorum.plugin.Main")
            .getDeclaredMethod("run", List.class, PrintWriter.class, PrintWriter.class, shell);
    run.setAccessible(true);
    try (var out = new PrintWriter(output, true, StandardCharsets.UTF_8);
        var err = new PrintWriter(errors, true, StandardCharsets.UTF_8)) {
      return run.invoke(null, words, out, err, newShell.newInstance(Path.of(""), null)).equals(0);
    }
  }
}
