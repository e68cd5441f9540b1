package io.kvorum.testkit;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The release of etcd that tests compare with. It is the one in the folder that `KVORUM_ETCD_DIR`
/// names, or else the one on the PATH. The reference is 3.6.
public final class StockEtcd {
  static final String FOLDER_VARIABLE = "KVORUM_ETCD_DIR";

  private static final int REFERENCE_MINOR = 6;
  private static final Pattern VERSION = Pattern.compile("etcd Version: 3\\.(\\d+)");

  /// 0 until etcd has been asked.
  private static volatile int minor;

  private StockEtcd() {}

  /// Whether it is older than the reference, so that more differences are expected.
  public static boolean isOld() {
    if (minor == 0) {
      String output = Program.command("etcd", "--version").run(Duration.ofMinutes(2)).output();
      Matcher version = VERSION.matcher(output);
      if (!version.find()) {
        throw new AssertionError("`etcd --version` names no release of etcd 3: " + output);
      }
      minor = Integer.parseInt(version.group(1));
    }
    return minor < REFERENCE_MINOR;
  }

  /// The program that reads and restores snapshot files.
  public static Program.Launch fileTool(String... arguments) {
    return Program.command(isOld() ? "etcdctl" : "etcdutl").with(arguments);
  }

  /// Skips the test if the command asks a newer etcd or etcdctl for API v2.
  static void requireApi(List<String> command, Map<String, String> environment) {
    boolean v2 =
        (command.getFirst().equals("etcd") && command.contains("--enable-v2"))
            || (command.getFirst().equals("etcdctl") && "2".equals(environment.get("ETCDCTL_API")));
    if (v2 && !isOld()) {
      Program.skipTest("etcd 3.6 has no API v2; unset " + FOLDER_VARIABLE);
    }
  }
}
