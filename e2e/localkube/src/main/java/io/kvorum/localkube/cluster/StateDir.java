package io.kvorum.localkube.cluster;

import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.api.Credentials;
import io.kvorum.localkube.json.Json;
import io.kvorum.node.net.files.FileTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The directory that holds all state of one local Kubernetes. Nothing outside it is changed.
///
/// ```
/// created-by-up   marks the directory as this program's, and holds the version of this layout
/// kubeconfig      how kubectl reaches it
/// env             shell commands that set KUBECONFIG and PATH
/// pid             the process that runs it
/// server/         certificates, addresses, and the data of Kubernetes' store
/// volumes/        persistent volumes, one directory each
/// buckets/        S3 buckets, one directory each
/// pods/           other volumes and hosts files of Pods
/// logs/           output of the control plane, and of containers: namespace_pod_uid/container/restart.log
/// pids/           one file for each running process
/// local/          not ours: the members of `./kvorum local`, which are kept whatever happens here
/// ```
public record StateDir(Path root) {

  private static final String MARK = "created-by-up";

  /// The layout that this program writes, and the newest that it uses. An empty mark means 1.
  private static final int FORMAT = 1;

  /// What a directory may hold before its first use.
  private static final Set<String> TOLERATED = Set.of("local", "lost+found");

  private static final List<String> DIRECTORIES =
      List.of("volumes", "buckets", "pods", "logs", "server", "pids");

  /// The mark is last, so that an interrupted removal can be repeated.
  private static final List<String> FILES =
      List.of("env", "kubeconfig", "kubeconfig.new", "pid", MARK);

  /// Creates the directory if needed, readable only by its owner. Fails if it has other content.
  public static StateDir open(Path root) throws IOException {
    var directory = new StateDir(root.toAbsolutePath().normalize());
    directory.make(directory.root);
    if (!directory.isOurs()) {
      directory.claim();
    }
    DIRECTORIES.forEach(name -> directory.make(directory.root.resolve(name)));
    return directory;
  }

  private void claim() throws IOException {
    Optional<String> other = names().stream().filter(name -> !TOLERATED.contains(name)).findFirst();
    if (other.isPresent()) {
      throw new IOException(
          "%s contains %s, and was not created by 'up'; choose a new or empty --state-dir"
              .formatted(root, other.get()));
    }
    Files.writeString(root.resolve(MARK), FORMAT + "\n");
  }

  private List<String> names() throws IOException {
    try (Stream<Path> entries = Files.list(root)) {
      return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
    }
  }

  private void make(Path directory) {
    try {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create the directory " + directory, e);
    }
  }

  /// Whether this program uses the directory. Release 0.1.0 left no mark.
  ///
  /// @throws IOException if a later version has made it
  public boolean isOurs() throws IOException {
    requireKnownFormat();
    return Files.exists(root.resolve(MARK))
        || (Files.isRegularFile(pid())
            && Files.isDirectory(root.resolve("server"))
            && Files.isDirectory(root.resolve("pids")));
  }

  private void requireKnownFormat() throws IOException {
    Path mark = root.resolve(MARK);
    String format = Files.exists(mark) ? Files.readString(mark).strip() : "";
    if (format.matches("\\d{1,9}") && Integer.parseInt(format) > FORMAT) {
      throw new IOException(
          "%s has format %s, but this version supports formats up to %d; use the version that made it, or another --state-dir"
              .formatted(root, format, FORMAT));
    }
  }

  /// Deletes this program's state, and the directory too if it is then empty.
  ///
  /// @return the names that are left in the directory
  public List<String> remove() throws IOException {
    requireKnownFormat();
    for (String name : DIRECTORIES) {
      Path directory = root.resolve(name);
      if (Files.isDirectory(directory) && !wasThereBefore(directory)) {
        FileTree.delete(directory);
      }
    }
    for (String name : FILES) {
      if (Files.isRegularFile(root.resolve(name))) {
        Files.delete(root.resolve(name));
      }
    }
    List<String> left = names();
    if (left.isEmpty() && !Files.isSymbolicLink(root)) {
      Files.delete(root);
    }
    return left;
  }

  /// Release 0.1.0 also moved in where the user had a `logs` or a `server`. The directories that it
  /// created itself all have one mode.
  private boolean wasThereBefore(Path directory) throws IOException {
    return !Files.exists(root.resolve(MARK))
        && !Files.getPosixFilePermissions(directory)
            .equals(Files.getPosixFilePermissions(root.resolve("pids")));
  }

  /// What this program and the control plane use.
  Path kubeconfig() {
    return server("kubeconfig");
  }

  /// The user's copy, which `kubectl config` may change.
  Path userKubeconfig() {
    return root.resolve("kubeconfig");
  }

  Path environment() {
    return root.resolve("env");
  }

  Credentials credentials() {
    return new Credentials(root.resolve("server"));
  }

  /// A client for the API server that the kubeconfig names.
  public ApiClient connect() throws IOException {
    if (!Files.exists(kubeconfig())) {
      throw new IOException(kubeconfig() + " does not exist; run ./kvorum up first");
    }
    String server = Json.parse(Files.readString(kubeconfig())).findPath("server").asText();
    return new ApiClient(server, credentials());
  }

  public Path pid() {
    return root.resolve("pid");
  }

  public Path server(String name) {
    return root.resolve("server").resolve(name);
  }

  Path buckets() {
    return root.resolve("buckets");
  }

  public Path logs() {
    return root.resolve("logs");
  }
}
