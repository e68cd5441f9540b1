package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.cli.command.GlobalFlags;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The client has etcdctl's commands and flags, and the compatibility page names its other
/// commands.
final class CommandTableTest {
  private static final Path ROOT = ProjectRoot.find();

  @Test
  void everyCommand_isEtcdctlsOrIsNamed() throws IOException {
    var ours = new TreeMap<String, List<FlagSpec>>();
    ours.put("every command", GlobalFlags.ALL);
    Commands.all().forEach(command -> ours.put(command.path(), command.flags()));

    for (String line :
        Files.readAllLines(ROOT.resolve("node/ctl/src/test/resources/etcdctl-commands.txt"))) {
      if (!line.startsWith("#")) {
        List<String> words = List.of(line.split(":? --|:", 0));
        assertThat(ours.remove(words.getFirst()))
            .as(line)
            .extracting(FlagSpec::name)
            .containsAll(words.subList(1, words.size()));
      }
    }
    String page = Files.readString(ROOT.resolve("docs/use/compatibility.md"));
    ours.keySet().forEach(path -> assertThat(page).contains("`" + path.split(" ", 2)[0] + "`"));
  }
}
