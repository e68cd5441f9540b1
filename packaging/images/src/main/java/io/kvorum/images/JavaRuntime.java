package io.kvorum.images;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/// A Java runtime with only the modules that the programs use. Both images share it, so a node that
/// runs both pulls it once.
///
/// For this machine's platform it is linked from the current JDK, so that it can run here and
/// create the AOT caches. For other platforms it is linked from Debian's OpenJDK.
final class JavaRuntime {

  /// The last two are for debugging: thread dumps and flight recordings through `kubectl exec`.
  private static final String MODULES =
      "java.logging,java.net.http,java.sql,java.xml,jdk.httpserver,jdk.management,jdk.naming.dns,"
          + "jdk.net,jdk.unsupported,jdk.jcmd,jdk.jfr";

  private JavaRuntime() {}

  /// Adds the runtime to `root`. Temporary files go to `scratch`.
  static void add(Debian debian, Platform platform, Path root, Path scratch) throws IOException {
    Path runtime = root.resolve(Image.JAVA);
    if (platform.isThisMachine()) {
      link(runtime, List.of());
      return;
    }
    String home = "usr/lib/jvm/java-25-openjdk-" + platform;
    debian
        .fetch("openjdk-25-jdk-headless")
        .unpack(scratch, path -> path.startsWith(home + "/jmods/"));
    link(runtime, List.of("--module-path", scratch.resolve(home + "/jmods").toString()));

    // The libraries in Debian's modules carry debug symbols. Those of its runtime are stripped.
    DebianPackage stripped = debian.fetch("openjdk-25-jre-headless");
    stripped.unpack(scratch, path -> path.startsWith(home + "/") && path.endsWith(".so"));
    stripped.register(root);
    for (Path file : Directories.walk(runtime)) {
      Path smaller = scratch.resolve(home).resolve(runtime.relativize(file));
      if (Files.isRegularFile(smaller)) {
        Files.copy(smaller, file, StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  /// The runtime is not compressed, because the layer is, and uncompressed classes load faster.
  private static void link(Path runtime, List<String> source) throws IOException {
    var words = new ArrayList<String>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "jlink").toString());
    words.addAll(List.of("-J-XX:+UseSerialGC", "-J-XX:TieredStopAtLevel=1"));
    words.addAll(source);
    words.addAll(List.of("--add-modules", MODULES, "--no-header-files", "--no-man-pages"));
    words.addAll(List.of("--output", runtime.toString()));
    Subprocess.run("link a Java runtime with the JDK in " + System.getProperty("java.home"), words);
  }
}
