package io.kvorum.localkube.programs;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Downloads from a local server with the layout of dl.k8s.io and get.helm.sh.
final class KubernetesProgramsTest {

  private static final String RELEASE =
      "/release/v" + KubernetesPrograms.VERSION + "/bin/linux/arm64/";
  private static final String SCHEDULER = RELEASE + "kube-scheduler";
  private static final String HELM =
      "/helm-v" + KubernetesPrograms.HELM_VERSION + "-linux-arm64.tar.gz";

  private final Map<String, byte[]> files = new ConcurrentHashMap<>();
  private final Set<String> cutOff = ConcurrentHashMap.newKeySet();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<String> progress = new CopyOnWriteArrayList<>();
  private final Map<String, String> environment = new HashMap<>();
  private HttpServer server;
  @TempDir private Path home;

  @BeforeEach
  void publishARelease() throws IOException, NoSuchAlgorithmException {
    for (String name : KubernetesPrograms.REQUIRED) {
      publish(RELEASE + name, ("I am " + name).getBytes(US_ASCII));
    }
    publish(HELM, archive("linux-arm64/helm.md", "linux-arm64/helm"));
    environment.put("HOME", home.toString());
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::serve);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void wholeRelease_isDownloadedOnce_alsoByConcurrentCallers() throws Exception {
    try (var callers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var call :
          callers.invokeAll(Collections.<Callable<Path>>nCopies(3, () -> find().directory()))) {
        assertThat(call.get()).hasParent(cache());
      }
    }

    assertThat(find().of("kubectl")).isExecutable().hasContent("I am kubectl");
    assertThat(find().of("helm")).isExecutable().hasContent("linux-arm64/helm");
    assertThat(find().directory().toFile().list()).hasSize(5);
    assertThat(requests).containsExactlyInAnyOrderElementsOf(files.keySet());
    assertThat(progress).hasSize(5).allMatch(line -> line.startsWith("downloading "));
  }

  @Test
  void cutOffProgram_leavesNothing_andTheNextCallSucceeds() throws IOException {
    cutOff.add(SCHEDULER);
    assertFailsAt(SCHEDULER);

    cutOff.clear();
    assertThat(find().of("kube-scheduler")).hasContent("I am kube-scheduler");
  }

  @Test
  void alteredProgram_leavesNothing() {
    files.put(SCHEDULER, "I am kube-schedulex".getBytes(US_ASCII));
    assertFailsAt(SCHEDULER + " was cut off or altered");
  }

  @Test
  void absentProgram_leavesNothing() {
    files.remove(SCHEDULER);
    assertFailsAt(SCHEDULER + ": java.io.FileNotFoundException");
  }

  @Test
  void absentChecksum_leavesNothing() {
    files.remove(SCHEDULER + ".sha256");
    assertFailsAt(SCHEDULER + ".sha256");
  }

  @Test
  void alteredHelm_isLeftOut() throws IOException {
    files.put(HELM, archive("linux-arm64/helm"));

    assertThat(find().of("helm")).doesNotExist();
    assertThat(progress.getLast()).startsWith("going on without helm").contains("altered");
  }

  @Test
  void remainsOfAKilledDownload_areDeleted() throws IOException {
    Files.createFile(
        Files.createDirectories(cache().resolve("partial/1/programs")).resolve("kubectl"));

    assertThat(find().of("kubectl")).hasContent("I am kubectl");
    assertThat(cache().resolve("partial")).doesNotExist();
  }

  @Test
  void namedDirectory_isUsedAsItIs_andMustBeComplete() throws IOException {
    Path directory = Files.move(find().directory(), home.resolve("mine"));
    environment.put("KVORUM_KUBERNETES_DIR", directory.toString());
    assertThat(find().directory()).isEqualTo(directory);

    Files.delete(directory.resolve("kubectl"));
    assertThatIOException().isThrownBy(this::find).withMessageContaining("no executable kubectl");
  }

  private void assertFailsAt(String cause) {
    assertThatIOException()
        .isThrownBy(this::find)
        .withMessageContainingAll(
            "no micromamba, mamba or conda is on the PATH",
            cause,
            "export KVORUM_KUBERNETES_DIR=",
            "./kvorum local start");
    assertThat(cache().toFile().list()).containsExactly("download.lock");
  }

  private KubernetesPrograms find() throws IOException {
    String site = "http://localhost:" + server.getAddress().getPort();
    return KubernetesPrograms.find(
        environment, new ReleaseDownload(site, site, "arm64"), progress::add);
  }

  private Path cache() {
    return home.resolve(".cache/kvorum");
  }

  private void publish(String path, byte[] content) throws NoSuchAlgorithmException {
    String checksum =
        HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    files.put(path, content);
    files.put(path + ".sha256", (checksum + "\n").getBytes(US_ASCII));
  }

  private void serve(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    requests.add(path);
    byte[] content = files.get(path);
    if (content == null) {
      exchange.sendResponseHeaders(404, -1);
    } else {
      exchange.sendResponseHeaders(200, content.length);
      exchange
          .getResponseBody()
          .write(content, 0, content.length / (cutOff.contains(path) ? 2 : 1));
      exchange.getResponseBody().flush();
    }
    exchange.close();
  }

  /// A compressed tar archive in which each file contains its name.
  private static byte[] archive(String... names) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var tar = new GZIPOutputStream(bytes)) {
      for (String name : names) {
        byte[] text = name.getBytes(US_ASCII);
        byte[] size = "%011o".formatted(text.length).getBytes(US_ASCII);
        tar.write(ByteBuffer.allocate(1024).put(0, text).put(124, size).put(512, text).array());
      }
    }
    return bytes.toByteArray();
  }
}
