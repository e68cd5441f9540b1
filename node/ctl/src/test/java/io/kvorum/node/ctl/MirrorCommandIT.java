package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Mirrors made by this client and by etcdctl, of one store into two, are the same.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("tools")
final class MirrorCommandIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  private Path directory = Path.of("");
  @AutoClose private EtcdServer source;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    this.directory = directory;
    source = new EtcdServer(Files.createDirectory(directory.resolve("source")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "--prefix=a/",
        "--prefix=a/ --dest-prefix=z/",
        "--prefix=a/ --no-dest-prefix",
      })
  void mirrors_areTheSame(String flags) throws IOException {
    String name = Integer.toHexString(flags.hashCode());
    try (var stocks = new EtcdServer(Files.createDirectory(directory.resolve(name + "-stock")));
        var ours = new EtcdServer(Files.createDirectory(directory.resolve(name + "-ours")))) {
      put("a/1", "one");
      put("a/2", "two");
      put("b/1", "other");
      List<String> words = List.of(("make-mirror " + flags).strip().split(" ", -1));
      try (var _ =
          Program.command("etcdctl", "--endpoints=" + source.endpoint())
              .withLongTimeouts()
              .with(words.toArray(String[]::new))
              .with(stocks.endpoint())
              .start()) {
        Thread mirror =
            Thread.ofPlatform()
                .start(() -> {
                  var all = new ArrayList<>(words);
                  all.add(ours.endpoint());
                  CommandRun.of(all, "", CommandRun.longTimeoutsFor(source));
                });
        try {
          await(ours, stocks, "a");
          put("a/2", "again");
          put("a/3", "three");
          run("del", "a/1");
          run("del", "b/", "--prefix");
          put("a/last", "last");
          await(ours, stocks, "last");
        } finally {
          mirror.interrupt();
        }
      }
    }
  }

  /// Waits until the mirrors are equal and hold a key with such a name.
  private static void await(EtcdServer ours, EtcdServer stocks, String key) {
    Await.until(
        "the mirrors are equal",
        BOUND,
        () -> {
          String expected = contents(stocks);
          return expected.contains(key.equals("a") ? "two" : key)
              && contents(ours).equals(expected);
        });
  }

  private static String contents(EtcdServer server) {
    return CommandRun.of(List.of("get", "", "--prefix"), "", CommandRun.longTimeoutsFor(server))
        .output();
  }

  @Test
  void wrongArguments_areRejected() {
    CommandRun none = CommandRun.of("make-mirror");
    assertThat(none.errors()).isEqualTo("Error: make-mirror takes one destination argument\n");
    assertThat(none.exitCode()).isEqualTo(128);
    CommandRun both =
        CommandRun.of("make-mirror", "127.0.0.1:1", "--dest-prefix=x", "--no-dest-prefix");
    assertThat(both.errors()).contains("cannot be set at the same time, choose one");
    assertThat(both.exitCode()).isEqualTo(128);
  }

  private void put(String key, String value) {
    run("put", key, value);
  }

  private void run(String... words) {
    assertThat(CommandRun.of(List.of(words), "", CommandRun.longTimeoutsFor(source)).exitCode())
        .isZero();
  }
}
