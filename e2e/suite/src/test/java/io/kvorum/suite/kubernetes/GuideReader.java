package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.docs.Command;
import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.azure.AzureServer;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Follows guides in one [Terminal], as "Docs" in CONTRIBUTING.md describes, and prints a
/// transcript. The pages may call the reader's namespace `default`.
final class GuideReader implements AutoCloseable {

  private static final Pattern DEFAULT_NAMESPACE =
      Pattern.compile("(?<=\\.)default(?=\\.svc)|(?<=namespace[ =]|namespace: | -n )default\\b");

  private final LocalKubernetes kubernetes;
  private final Path directory;
  private final Terminal terminal;
  private final List<Replacement> replacements = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private @Nullable S3Server s3;
  private @Nullable AzureServer azure;

  private record Replacement(Pattern pattern, String with) {}

  /// Closing the reader closes `kubernetes` too.
  GuideReader(LocalKubernetes kubernetes, Path directory) throws IOException {
    this.kubernetes = kubernetes;
    this.directory = directory;
    this.terminal = new Terminal(kubernetes, directory);
    replacements.add(new Replacement(DEFAULT_NAMESPACE, kubernetes.namespace()));
  }

  /// Runs a command that provides what the guide requires before it starts.
  GuideReader given(String command) {
    terminal.mustSucceed(localized(command));
    return this;
  }

  /// Provides the StoreCluster `demo` of the samples.
  GuideReader givenCluster() throws IOException {
    return givenManifest("manifests/samples/cluster.yaml")
        .given("kubectl wait kvc/demo --for=condition=Ready --timeout=10m");
  }

  /// Provides three members of etcd, as the StatefulSet and the Service `etcd`.
  GuideReader givenEtcd() throws IOException {
    kubernetes.needsUpstreamEtcd();
    return givenManifest("e2e/suite/src/test/resources/guide-etcd.yaml")
        .given("kubectl wait sts/etcd --for=jsonpath={.status.readyReplicas}=3 --timeout=10m")
        .given("etcd=$(kubectl get service/etcd -o jsonpath='{.spec.clusterIP}')")
        .given("etcdctl --endpoints $etcd:2379 put greeting hello");
  }

  private GuideReader givenManifest(String path) throws IOException {
    kubernetes.apply(localized(Files.readString(ProjectRoot.find().resolve(path))));
    return this;
  }

  /// Provides an S3 bucket. Each `bucket:` of the guide gets its endpoint. Its credentials are in
  /// `$AWS_ACCESS_KEY_ID` and `$AWS_SECRET_ACCESS_KEY`.
  GuideReader givenBucket(String name) throws IOException {
    s3 = new S3Server(directory.resolve("s3"));
    s3.createBucket(name);
    S3Server.CREDENTIALS.forEach((variable, value) -> given("export " + variable + "=" + value));
    return replacing(
            "(?m)^( *)bucket:",
            "$1endpoint: %s\n$1addressingStyle: Path\n$0".formatted(s3.endpoint()))
        .replacing(
            "\\{bucket:",
            "{endpoint: \"%s\", addressingStyle: Path, bucket:".formatted(s3.endpoint()));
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

  /// Replaces a placeholder in all files and commands, as `String.replaceAll` does.
  GuideReader replacing(String regex, String with) {
    replacements.add(new Replacement(Pattern.compile(regex), with));
    return this;
  }

  /// Follows these pages of docs/run from top to bottom. It stops at a command that fails. It goes
  /// on after other output than a page shows, and reports all of that at the end.
  void follow(String... pages) throws IOException {
    for (String name : pages) {
      Page page = Page.read("docs/run/" + name);
      assertThat(page.commands()).as("the commands of %s", page.path()).isNotEmpty();
      for (Page.Block block : page.blocks()) {
        if (block.fileName().isPresent()) {
          terminal.save(block.fileName().orElseThrow(), localized(block.text()));
        }
        block.commands().forEach(this::type);
      }
    }
    if (!problems.isEmpty()) {
      throw failure();
    }
  }

  private void type(Command command) {
    System.out.printf("# %s%n$ %s%n", command.position(), command.text());
    Terminal.Result result = terminal.run(localized(command.text()));
    String output = result.output().replace(kubernetes.namespace(), "default");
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
    kubernetes.close();
    if (s3 != null) {
      s3.close();
    }
    if (azure != null) {
      azure.close();
    }
  }
}
