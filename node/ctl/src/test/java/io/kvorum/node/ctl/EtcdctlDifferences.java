package io.kvorum.node.ctl;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// The command lines for which etcdctl is known to print something else.
final class EtcdctlDifferences {
  private static final Path FILE =
      ProjectRoot.find().resolve("node/ctl/src/test/resources/differences.txt");

  private EtcdctlDifferences() {}

  static boolean include(String commandLine) {
    try {
      return Files.readAllLines(FILE).stream()
          .filter(row -> !row.isEmpty() && !row.startsWith("#"))
          .anyMatch(row -> Pattern.compile(row).matcher(commandLine).find());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + FILE, e);
    }
  }
}
