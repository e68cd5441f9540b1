package io.kvorum.images;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// One of the two images, and how a container of it starts.
enum Image {
  STORE("A member of a replicated key-value store that speaks etcd's API"),
  OPERATOR("The Kubernetes operator for Kvorum's store clusters");

  /// The folder of programs, libraries and Java runtime.
  static final String HOME = "opt/kvorum";

  static final String JAVA = HOME + "/java";

  /// A number, because the kubelet can't tell whether a name is root. Any other ID works as well.
  static final String USER = "65532:65532";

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
      case OPERATOR -> List.of("operator");
    };
  }

  /// Where it starts. Every user may write there, and so in a new volume that Docker mounts there.
  String workingFolder() {
    return switch (this) {
      case STORE -> "var/lib/kvorum";
      case OPERATOR -> "tmp";
    };
  }

  List<String> entryPoint() {
    return command(programs().getFirst());
  }

  /// The words that start a program. The file has the JVM's flags, class path and main class.
  static List<String> command(String program) {
    return List.of("/" + JAVA + "/bin/java", "@/" + HOME + "/" + program + ".args");
  }

  /// What `run` in packaging/programs.sh sets, for the reasons given there, and the PATH.
  static Map<String, String> environment() {
    return new TreeMap<>(
        Map.of(
            "LC_ALL", "C.UTF-8",
            "ROCKSDB_MUSL_LIBC", "false",
            "PATH", "/usr/local/bin:/usr/bin:/bin:/" + JAVA + "/bin"));
  }

  /// The last part of its repository's name.
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
