package io.kvorum.suite.docs;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Resolves the test names in documents: `node.core.kv.KvTest#method`, relative to `io.kvorum`, or
/// a script in the core's test resources.
final class NamedTests {

  private static final Path ROOT = ProjectRoot.find();

  private static final List<String> MODULES =
      List.of(
          "node/core",
          "node/server",
          "node/config",
          "node/transport",
          "node/storage",
          "node/etcdformat",
          "node/datadir",
          "node/backup",
          "node/client",
          "node/proxy",
          "node/sim",
          "node/agent",
          "node/discovery",
          "node/ctl",
          "operator",
          "e2e/store",
          "e2e/kubernetes",
          "e2e/packaging");

  private NamedTests() {}

  static boolean exists(String name) throws IOException {
    if (name.endsWith(".txt")) {
      return Files.exists(ROOT.resolve("node/core/src/test/resources").resolve(name));
    }
    int hash = name.indexOf('#');
    if (hash < 0) {
      return false;
    }
    String path = "src/test/java/io/kvorum/" + name.substring(0, hash).replace('.', '/') + ".java";
    for (String module : MODULES) {
      Path file = ROOT.resolve(module).resolve(path);
      if (Files.exists(file)) {
        return Files.readString(file).contains(" " + name.substring(hash + 1) + "(");
      }
    }
    return false;
  }
}
