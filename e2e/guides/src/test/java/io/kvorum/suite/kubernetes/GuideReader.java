package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.docs.Command;
import io.kvorum.suite.docs.Edit;
import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.azure.AzureServer;
import io.kvorum.testkit.gcs.GcsServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Follows guides in one [Terminal], as "Docs" in CONTRIBUTING.md describes, and prints a
/// transcript.
final class GuideReader implements AutoCloseable {

  private final LocalKubernetes kubernetes;
  private final Path directory;
  private final Terminal terminal;
  private final List<Replacement> replacements = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private final long startNanos = System.nanoTime();
  private @Nullable AzureServer azure;
  private @Nullable GcsServer gcs;

  private record Replacement(Pattern pattern, String with) {}

  GuideReader(LocalKubernetes kubernetes, Path directory) throws IOException {
    this.kubernetes = kubernetes;
    this.directory = directory;
    this.terminal = new Terminal(kubernetes, directory);
  }

  /// Runs a command that provides what the guide requires before it starts.
  GuideReader given(String command) {
    terminal.mustSucceed(command);
    return this;
  }

  /// Runs a command of the test's own, which must succeed.
  String outputOf(String command) {
    return terminal.mustSucceed(command);
  }

  /// Provides three members of etcd, as the StatefulSet and the Service `etcd`.
  GuideReader givenEtcd() throws IOException {
    kubernetes.needsUpstreamEtcd();
    kubernetes.apply(
        Files.readString(
            ProjectRoot.find().resolve("e2e/guides/src/test/resources/guide-etcd.yaml")));
    return given("kubectl wait sts/etcd --for=jsonpath={.status.readyReplicas}=3 --timeout=10m")
        .given("etcd=$(kubectl get service/etcd -o jsonpath='{.spec.clusterIP}')")
        .given("etcdctl --endpoints $etcd:2379 put greeting hello");
  }

  /// Provides the libraries that the examples of docs/run/connect.md need, and timeouts that suit a
  /// busy machine.
  GuideReader givenClientLibraries() {
    Program.needs("etcdctl", "go-run-with-etcd", "python-with-etcd", "node-with-etcd");
    return given(
            "export CLASSPATH='%s' PATH='%s/bin':$PATH"
                .formatted(System.getProperty("java.class.path"), System.getProperty("java.home")))
        .replacing("^go run ", "go-run-with-etcd \\$PWD/")
        .replacing("\\b(python|node)3? (?=connect\\.)", "$1-with-etcd ")
        .replacing(
            "(?m)^( *)- \\{name: ETCDCTL_KEY.*\n",
            "$0$1- {name: ETCDCTL_DIAL_TIMEOUT, value: 100s}\n$1- {name: ETCDCTL_COMMAND_TIMEOUT, value: 100s}\n");
  }

  /// Provides the container `backups` on Azure, in place of the guide's `account:`. Its key is in
  /// `$AZURE_STORAGE_KEY`.
  GuideReader givenAzure() throws IOException {
    azure = new AzureServer(Files.createTempDirectory(directory, "azure"));
    return given("export AZURE_STORAGE_KEY=" + AzureServer.KEY)
        .replacing(
            "account: \\w+",
            "account: %s, endpoint: '%s'".formatted(AzureServer.ACCOUNT, azure.endpoint()));
  }

  /// Provides the bucket `backups` on Google Cloud Storage, and a service account's `key.json`.
  GuideReader givenGcs() throws IOException {
    gcs = new GcsServer();
    terminal.save("key.json", gcs.key(GcsServer.WRITER));
    return replacing("gcs: \\{", "gcs: {endpoint: '%s', ".formatted(gcs.endpoint()));
  }

  /// Replaces a placeholder in all files and commands, as `String.replaceAll` does.
  GuideReader replacing(String regex, String with) {
    replacements.add(new Replacement(Pattern.compile(regex), with));
    return this;
  }

  void follow(String name) throws IOException {
    follow(name, (_, _) -> {});
  }

  /// Follows a page of docs/run from top to bottom, and calls `after` after each command. It stops
  /// at a command that fails, but goes on after other output than the page shows.
  void follow(String name, BiConsumer<Page.Block, Command> after) throws IOException {
    Page page = Page.read("docs/run/" + name);
    assertThat(page.commands()).as("the commands of %s", page.path()).isNotEmpty();
    for (Page.Block block : page.blocks()) {
      if (block.fileName().isPresent()) {
        terminal.save(block.fileName().orElseThrow(), localized(block.text()));
      }
      for (Edit edit : block.edits()) {
        var local =
            new Edit(
                edit.position(), edit.file(), localized(edit.before()), localized(edit.after()));
        terminal.save(edit.file(), local.applyTo(terminal.read(edit.file())));
      }
      for (Command command : block.commands()) {
        type(command);
        after.accept(block, command);
      }
    }
  }

  /// Reports every command so far whose output was not what its page shows.
  void assertAllOutputWasShown() {
    if (!problems.isEmpty()) {
      throw failure();
    }
  }

  private void type(Command command) {
    System.out.printf(
        "# %s at %d s%n$ %s%n",
        command.position(), (System.nanoTime() - startNanos) / 1_000_000_000, command.text());
    Terminal.Result result = terminal.run(localized(command.text()));
    String output = result.output();
    System.out.print(output);
    if (result.exitCode() != 0) {
      problems.add(command.report("exit code " + result.exitCode(), output));
      problems.add(
          terminal.run("kubectl get kvc,kvbs,kvb,kvo,storeusers,pods,pvc -o wide").output());
      throw failure();
    }
    if (!command.shows(output)) {
      problems.add(command.report("the output differs", output));
    }
  }

  private List<String> localized(List<String> lines) {
    return lines.stream().map(this::localized).toList();
  }

  private String localized(String text) {
    String result = text;
    for (Replacement replacement : replacements) {
      result = replacement.pattern().matcher(result).replaceAll(replacement.with());
    }
    return result;
  }

  private AssertionError failure() {
    return new AssertionError("\n" + String.join("\n", problems));
  }

  @Override
  public void close() throws IOException {
    terminal.close();
    if (azure != null) {
      azure.close();
    }
    if (gcs != null) {
      gcs.close();
    }
  }
}
