package io.kvorum.launcher;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Runs one task of the script `./kvorum`. The arguments are the project's root, the task's name,
/// and the task's own arguments.
public final class Main {

  private Main() {}

  public static void main(String[] args) throws InterruptedException {
    Path root = Path.of(args[0]);
    List<String> rest = List.of(args).subList(2, args.length);
    try {
      switch (args[1]) {
        case "local" -> LocalCommand.run(root, rest);
        case "assemble" -> System.out.println(new Distribution(root).assemble());
        case "publish" -> new Distribution(root).publish(Path.of(args[2]));
        default -> throw new IllegalArgumentException("unknown task " + args[1]);
      }
    } catch (IOException e) {
      System.err.println("kvorum: " + (e instanceof LauncherException ? e.getMessage() : e));
      System.exit(1);
    }
  }
}
