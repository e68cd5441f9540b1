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
import java.util.stream.Stream;

/// The directory that holds all state of one local Kubernetes. Nothing outside it is changed.
///
/// ```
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

  private static final String LOCAL = "local";

  /// Creates the directory if needed, readable only by its owner.
  public static StateDir open(Path root) {
    var directory = new StateDir(root.toAbsolutePath().normalize());
    directory.make(directory.root);
    for (String name : new String[] {"server", "volumes", "buckets", "pods", "logs", "pids"}) {
      directory.make(directory.root.resolve(name));
    }
    return directory;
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

  /// Whether this program created the directory. No other directory is ever removed.
  public boolean isOurs() {
    return Files.exists(pid()) && Files.isDirectory(root.resolve("server"));
  }

  /// Deletes this program's state, and the directory too if it is then empty.
  ///
  /// @return whether the directory was deleted
  public boolean remove() throws IOException {
    List<Path> entries;
    try (Stream<Path> listed = Files.list(root)) {
      entries = listed.filter(entry -> !entry.endsWith(LOCAL)).toList();
    }
    for (Path entry : entries) {
      FileTree.delete(entry);
    }
    return !Files.exists(root.resolve(LOCAL)) && Files.deleteIfExists(root);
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
