package io.kvorum.plugin;

import io.fabric8.kubernetes.client.KubernetesClientException;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Shell completion in kubectl's protocol: one candidate per line, then a directive that says
/// whether to offer files.
final class Completion {

  /// The first argument that `kubectl_complete-kvorum` passes.
  static final String COMMAND = "__complete";

  private static final String OFFER_FILES = ":0";
  private static final String NO_FILES = ":4";

  private final CommandLine root;
  private final PluginClient api;

  Completion(CommandLine root, PluginClient api) {
    this.root = root;
    this.api = api;
  }

  /// The last word is the one being typed.
  void complete(List<String> words, PrintWriter out) {
    String begun = words.isEmpty() ? "" : words.getLast();
    List<String> before = words.subList(0, Math.max(0, words.size() - 1));
    // Parse the incomplete command line, because it may set the namespace and the context.
    root.getCommandSpec().parser().collectErrors(true);
    root.getSubcommands().values().forEach(c -> c.getCommandSpec().parser().collectErrors(true));
    CommandSpec command =
        root.parseArgs(before.toArray(String[]::new))
            .asCommandLineList()
            .getLast()
            .getCommandSpec();
    OptionSpec flag = before.isEmpty() ? null : command.optionsMap().get(before.getLast());
    String wanted =
        flag != null && flag.arity().min() > 0
            ? flag.paramLabel()
            : begun.startsWith("-") ? "FLAG" : positional(command);
    try {
      candidates(command, wanted).filter(word -> word.startsWith(begun)).forEach(out::println);
    } catch (PluginException | KubernetesClientException _) {
      // Completion cannot show an error. The command reports it when it runs.
    }
    out.println(wanted.equals("FILE") ? OFFER_FILES : NO_FILES);
  }

  private static String positional(CommandSpec command) {
    return command.positionalParameters().stream()
        .filter(parameter -> parameter.originalStringValues().isEmpty())
        .map(ArgSpec::paramLabel)
        .findFirst()
        .orElse("COMMAND");
  }

  private Stream<String> candidates(CommandSpec command, String wanted) {
    return switch (wanted) {
      case "COMMAND" -> command.subcommands().keySet().stream();
      case "FLAG" -> command.options().stream().map(OptionSpec::longestName);
      case "json|yaml" -> Stream.of("json", "yaml");
      case "CLUSTER" -> api.clusters(null, false).stream().map(PluginClient::name);
      case "MEMBER" ->
          api.clusters(null, false).stream()
              .flatMap(cluster -> StatusView.members(cluster.getStatus()).stream())
              .map(member -> member.name());
      default -> Stream.empty();
    };
  }
}
