package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// A container under runc, confined as OpenShift confines one: a user that the image does not know,
/// no capabilities, a read-only root. Its volume, /data, is not executable, and /tmp is not
/// writable. It has this machine's network.
final class Container implements AutoCloseable {

  static final int USER = 1_000_730_417;

  private static final String EMULATOR = "qemu-aarch64-static";
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final String name = "kvorum-test-" + UUID.randomUUID();
  private final UnpackedImage image;
  private final Path directory;

  /// What runc needs and the volume go into `directory`.
  Container(UnpackedImage image, Path directory) throws IOException {
    if (!Files.getAttribute(directory, "unix:uid").equals(0)) {
      Program.skipTest("only root starts containers");
    }
    this.image = image;
    this.directory = directory;
    Files.createDirectory(volume());
    Files.setPosixFilePermissions(volume(), PosixFilePermissions.fromString("rwxrwxr-x"));
  }

  Path volume() {
    return directory.resolve("data");
  }

  /// The image's entry point with these arguments, and with these options for the JVM.
  Program.Launch launch(String javaOptions, String... arguments) throws IOException {
    List<String> words = texts(image.configuration().at("/config/Entrypoint"));
    words.addAll(List.of(arguments));
    return launch(javaOptions, words);
  }

  /// The entry point of an arm64 image, under QEMU. The emulator is copied into the image, because
  /// registering it with the kernel would change the whole machine.
  Program.Launch launchEmulated(String... arguments) throws IOException {
    Program.needs(EMULATOR);
    String copy = "cp \"$(command -v %s)\" \"$0\"".formatted(EMULATOR);
    Program.Result copied = Program.command("sh", "-c", copy, image.root().toString()).run(BOUND);
    assertThat(copied.exitCode()).as(copied.errors()).isZero();
    List<String> words = texts(image.configuration().at("/config/Entrypoint"));
    words.addFirst("/" + EMULATOR);
    words.addAll(List.of(arguments));
    return launch("", words);
  }

  /// A command in place of the entry point, as a Pod can name one.
  Program.Launch launch(String javaOptions, List<String> words) throws IOException {
    List<String> environment = texts(image.configuration().at("/config/Env"));
    environment.add("JAVA_TOOL_OPTIONS=" + javaOptions);
    Files.writeString(
        directory.resolve("config.json"),
        """
        {"ociVersion": "1.0.2",
         "root": {"path": "%s", "readonly": true},
         "process": {"user": {"uid": %d, "gid": 0}, "cwd": %s, "noNewPrivileges": true,
                     "capabilities": {}, "args": %s, "env": %s},
         "mounts": [
           {"destination": "/proc", "type": "proc", "source": "proc"},
           {"destination": "/dev", "type": "tmpfs", "source": "tmpfs", "options": ["mode=755"]},
           {"destination": "/data", "source": "%s", "options": ["bind", "noexec"]}],
         "linux": {"namespaces": [{"type": "pid"}, {"type": "mount"}]}}
        """
            .formatted(
                image.root(),
                USER,
                image.configuration().at("/config/WorkingDir"),
                JSON.writeValueAsString(words),
                JSON.writeValueAsString(environment),
                volume()));
    return runc("run", "--bundle", directory.toString(), name);
  }

  /// One more process in it, as by `kubectl exec`.
  Program.Launch exec(String... command) {
    return runc("exec", name).with(command);
  }

  /// The JVM is runc's only child.
  static long pidOf(Program runc) {
    return ProcessHandle.of(runc.pid()).orElseThrow().children().findFirst().orElseThrow().pid();
  }

  private Program.Launch runc(String... arguments) {
    return Program.command("runc", "--root", directory.resolve("state").toString()).with(arguments);
  }

  private static List<String> texts(JsonNode array) {
    var texts = new ArrayList<String>();
    array.forEach(item -> texts.add(item.asText()));
    return texts;
  }

  @Override
  public void close() {
    runc("delete", "--force", name).run(BOUND);
  }
}
