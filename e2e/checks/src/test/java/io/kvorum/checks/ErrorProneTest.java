package io.kvorum.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The compiler's lint, Error Prone and NullAway find nothing in any module.
///
/// They take three times as long as compiling. As a test they run beside the other tests, and are
/// loaded once for all modules.
@Execution(ExecutionMode.CONCURRENT)
final class ErrorProneTest {

  private static final List<String> OPTIONS =
      List.of(
          "-proc:none",
          "-Xlint:all,-processing,-serial,-classfile",
          "-XDcompilePolicy=simple",
          "-XDaddTypeAnnotationsToSymbol=true",
          "--should-stop=ifError=WARN",
          "--should-stop=ifNoError=WARN",
          "-Xplugin:ErrorProne -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true"
              + " -XepOpt:NullAway:JSpecifyMode=true");

  @TempDir private static Path empty;

  @ParameterizedTest(name = "{0}")
  @MethodSource("io.kvorum.checks.MavenModule#all")
  void module_hasNoFindings(MavenModule module) throws IOException {
    assertThat(findings(module.sources(), module.libraries())).isEmpty();
  }

  @Test
  void plantedMistakes_areFound(@TempDir Path folder) throws IOException {
    Path planted =
        Files.writeString(
            folder.resolve("Planted.java"),
            """
            @org.jspecify.annotations.NullMarked
            public class Planted {
              public Planted() {
                System.out.println(this);
              }

              String name(java.util.List raw, String a, String b) {
                return a == b ? a : null;
              }
            }
            """);
    assertThat(findings(List.of(planted), new MavenModule("e2e/testkit").libraries()))
        .contains("[rawtypes]", "[this-escape]", "[ReferenceEquality]", "[NullAway]");
  }

  /// What the compiler prints; it writes no classes.
  private static String findings(List<Path> sources, String libraries) throws IOException {
    var options = new ArrayList<>(OPTIONS);
    options.addAll(List.of("--class-path", libraries));
    // Error Prone looks for NullAway only where there is such a path. Both come from this JVM's.
    options.addAll(List.of("--processor-path", empty.toString()));
    var printed = new StringWriter();
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var units = files.getJavaFileObjectsFromPaths(sources);
      compiler.getTask(printed, files, null, options, null, units).call();
    }
    return printed.toString();
  }
}
