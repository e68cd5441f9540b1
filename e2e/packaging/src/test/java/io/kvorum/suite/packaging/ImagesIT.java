package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the contents of the images for this machine's platform, and that their programs run as any
/// user.
@Tag("packaging")
final class ImagesIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Duration BUILD_BOUND = Duration.ofMinutes(20);
  private static final String PLATFORM = System.getProperty("os.arch").replace("aarch", "arm");

  /// With this a JVM refuses to start without its cache.
  private static final String CACHE_REQUIRED = "-XX:AOTMode=on";

  @TempDir private static Path output;

  @SuppressWarnings("NullAway.Init") // Both are built before all tests.
  private static UnpackedImage store;

  @SuppressWarnings("NullAway.Init")
  private static UnpackedImage operator;

  @TempDir private Path directory;

  @BeforeAll
  static void build() throws IOException {
    Program.Launch images =
        Program.kvorum("images", "--platform", PLATFORM, "--training", "short")
            .with("--output", output.toString());
    assertThat(printed(images.run(BUILD_BOUND)))
        .containsPattern("ghcr.io/kvorum/store:\\S+ +" + PLATFORM + " +\\d+ MB");
    store = UnpackedImage.of(archive("store"));
    operator = UnpackedImage.of(archive("operator"));
  }

  private static Path archive(String image) {
    return output.resolve(image + "-" + PLATFORM + ".tar");
  }

  private static String printed(Program.Result result) {
    assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
    return result.output();
  }

  @Test
  void store_isSmall_andSharesSystemAndJavaWithTheOperator() throws IOException {
    // Unchanged jars are 96 MB of it: 36 for RocksDB on five kinds of processor, 6 for Azure and 5
    // for Google.
    assertThat(Files.size(archive("store"))).isLessThanOrEqualTo(165_000_000);
    assertThat(store.layers().subList(0, 2)).isEqualTo(operator.layers().subList(0, 2));
  }

  @Test
  void images_haveNoShell_andNameTheirPackages() throws IOException {
    assertThat(operator.configuration().at("/config/User").asText()).isEqualTo("65532:65532");
    for (UnpackedImage image : List.of(store, operator)) {

      assertThat(image.files())
          .filteredOn(Files::isExecutable)
          .map(file -> image.root().relativize(file).toString())
          .allMatch(path ->
              path.matches("opt/kvorum/java/.*|lib(64)?/ld-.*|usr/local/bin/(ctl|console|etcd.*)"));
      assertThat(image.root().resolve("etc/os-release")).content().contains("ID=debian");
      assertThat(image.root().resolve("var/lib/dpkg/status.d/libc6"))
          .content()
          .contains("Package: libc6\n", "\nVersion: ");
      assertThat(image.root().resolve("usr/share/doc/libc6/copyright")).isNotEmptyFile();
    }
  }

  @Test
  void jars_areUnchanged_withTheNativeCodeOfOnePlatformBesideThem() throws IOException {
    try (var libraries = Files.newDirectoryStream(store.root().resolve("opt/kvorum/lib"), "*.so")) {
      assertThat(libraries).hasSize(3);
    }
    ThirdPartyJarsIT.assertUnchanged(store.root().resolve("opt/kvorum/lib"));
    ThirdPartyJarsIT.assertUnchanged(operator.root().resolve("opt/kvorum/lib"));
  }

  @Test
  void member_servesAsAnyUser_andItsClientRunsWithoutAShell() throws IOException {
    String address = Loopback.next(2379, 2380);
    String client = "http://" + address + ":2379";
    try (var container = new Container(store, directory);
        Program member = member(container, address).start()) {
      Http.awaitOk(member, client + "/health", BOUND);
      assertThat(Files.getAttribute(container.volume().resolve("member"), "unix:uid"))
          .isEqualTo(Container.USER);
      assertThat(ctl(container, client, "put", "grüße", "@to all")).isEqualTo("OK\n");
      assertThat(ctl(container, client, "get", "grüße")).isEqualTo("grüße\n@to all\n");

      ctl(container, client, "snapshot", "save", "/data/backup");
      ctl(container, client, "snapshot", "restore", "/data/backup", "--data-dir=/data/größer");
      assertThat(container.volume().resolve("größer/member")).isDirectory();

      printed(container.exec("etcdutl", "defrag", "--data-dir=/data/größer").run(BOUND));
      assertThat(printed(container.exec("etcd", "--version").run(BOUND)))
          .startsWith("etcd Version");
      String mapped = Files.readString(Path.of("/proc/" + Container.pidOf(member) + "/maps"));
      assertThat(mapped).contains("librocksdbjni", "native_epoll", "libamazonCorretto", "node.aot");
      member.terminate();
      assertThat(member.awaitExit(BOUND)).as(member.errors()).isZero();
    }
  }

  @Test
  void store_startsAsTheImageOfEtcdDoes() throws IOException {
    JsonNode settings = store.configuration().at("/config");
    assertThat(settings.at("/User").asText()).isEqualTo("0:0");
    assertThat(settings.at("/WorkingDir").asText()).isEqualTo("/var/lib/etcd");
    assertThat(settings.at("/ExposedPorts").fieldNames())
        .toIterable()
        .containsOnly("2379/tcp", "2380/tcp");
    try (var container = new Container(store, directory)) {
      for (String path : List.of("", "/usr/local/bin/")) {
        assertThat(printed(container.launch("", path + "etcd", "--version").run(BOUND)))
            .startsWith("etcd Version: 3.6.");
        for (String tool : List.of("etcdctl", "etcdutl")) {
          assertThat(printed(container.launch("", path + tool, "version").run(BOUND)))
              .startsWith(tool + " version: 3.6.");
        }
      }
    }
  }

  @Test
  void console_startsAsTheChartCallsIt() throws IOException {
    try (var container = new Container(operator, directory)) {
      assertThat(
              printed(container.launch("", List.of("/usr/local/bin/console", "--help")).run(BOUND)))
          .contains("--endpoints");
    }
  }

  @Test
  void memberWithoutALibrary_namesIt_andBlamesNoDisk() throws IOException {
    UnpackedImage broken = store.linkedCopy();
    for (Path file : broken.files()) {
      if (file.getFileName().toString().startsWith("librocksdbjni")) {
        Files.delete(file);
      }
    }
    try (var container = new Container(broken, directory)) {
      Program.Result result = member(container, Loopback.next(2379, 2380)).run(BOUND);
      assertThat(result.exitCode()).as(result.errors()).isEqualTo(69);
      assertThat(result.errors()).contains("librocksdbjni-linux").doesNotContain("disk");
    }
  }

  @Test
  void operator_runsAsAnyUser_withItsCacheAndAHeapThatFitsTheMemory() throws IOException {
    try (var container = new Container(operator, directory)) {
      String options = CACHE_REQUIRED + " -XX:+PrintCommandLineFlags -XX:MaxRAM=";
      assertThat(printed(container.launch(options + "2g", "--version").run(BOUND)))
          .contains("-XX:MaxHeapSize=" + (1 << 30) + " ")
          .containsPattern("kvorum operator \\d");
    }
  }

  /// Left to itself the JVM would use long pointers there, which the cache is not made for.
  @Test
  void cache_isUsedOnAVeryLargeMachine() throws IOException {
    try (var container = new Container(store, directory)) {
      printed(container.launch(CACHE_REQUIRED + " -XX:MaxRAM=512g", "--version").run(BOUND));
    }
  }

  private static Program.Launch member(Container container, String address) throws IOException {
    String client = "http://" + address + ":2379";
    String peer = "https://" + address + ":2380";
    return container.launch(
        CACHE_REQUIRED,
        "--data-dir=/data/member",
        "--peer-auto-tls",
        "--initial-cluster=default=" + peer,
        "--initial-advertise-peer-urls=" + peer,
        "--listen-peer-urls=" + peer,
        "--advertise-client-urls=" + client,
        "--listen-client-urls=" + client);
  }

  private static String ctl(Container container, String endpoint, String... arguments) {
    return printed(
        container
            .exec("ctl", "--endpoints=" + endpoint, "--dial-timeout=100s", "--command-timeout=100s")
            .with(arguments)
            .run(BOUND));
  }
}
