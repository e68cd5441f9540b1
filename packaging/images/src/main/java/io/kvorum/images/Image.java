package io.kvorum.images;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// One of the two images, and how its containers start.
enum Image {
  STORE("A member of a replicated key-value store that speaks etcd's API"),
  OPERATOR("The Kubernetes operator for Kvorum's store clusters");

  /// The directory of programs, libraries and Java runtime.
  static final String HOME = "opt/kvorum";

  static final String JAVA = HOME + "/java";

  private final String description;

  Image(String description) {
    this.description = description;
  }

  String description() {
    return description;
  }

  /// The programs in it, by the launcher's names. The first is the entry point.
  List<String> programs() {
    return switch (this) {
      case STORE -> List.of("node", "ctl");
      case OPERATOR -> List.of("operator", "kubectl");
    };
  }

  /// The commands on the PATH, each with its program.
  Map<String, String> commands() {
    return switch (this) {
      case STORE -> Map.of("ctl", "ctl", "etcd", "node", "etcdctl", "ctl", "etcdutl", "ctl");
      case OPERATOR -> Map.of("console", "kubectl");
    };
  }

  /// The default user; any other works too. A member's is root, as in etcd's image: kubeadm names
  /// no user, and only root may read its keys and its data directory. The operator's Pods name one.
  String user() {
    return switch (this) {
      case STORE -> "0:0";
      case OPERATOR -> "65532:65532";
    };
  }

  /// The ports that a container engine publishes on request.
  List<Integer> ports() {
    return switch (this) {
      case STORE -> List.of(2379, 2380);
      case OPERATOR -> List.of();
    };
  }

  /// The working directory. Any user may write to it, and so to a new volume that Docker mounts
  /// there.
  String workingDirectory() {
    return switch (this) {
      case STORE -> "var/lib/etcd";
      case OPERATOR -> "tmp";
    };
  }

  List<String> entryPoint() {
    return command(programs().getFirst());
  }

  /// The command that starts a program. The argument file has the JVM flags, class path and main
  /// class.
  static List<String> command(String program) {
    return List.of("/" + JAVA + "/bin/java", "@/" + HOME + "/" + program + ".args");
  }

  /// The PATH, and the variables that `run` in packaging/programs.sh sets and explains.
  static Map<String, String> environment() {
    return new TreeMap<>(
        Map.of(
            "LC_ALL",
            "C.UTF-8",
            "MALLOC_ARENA_MAX",
            "2",
            "MALLOC_MMAP_THRESHOLD_",
            "131072",
            "ROCKSDB_MUSL_LIBC",
            "false",
            "PATH",
            "/usr/local/bin:/usr/bin:/bin:/" + JAVA + "/bin"));
  }

  /// The last part of its repository's name.
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
