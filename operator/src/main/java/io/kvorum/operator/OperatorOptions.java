package io.kvorum.operator;

import io.kvorum.operator.cluster.ClusterReconciler;
import io.kvorum.operator.kubernetes.OperatorVersion;
import io.kvorum.operator.objects.PodPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The operator's command-line flags and their environment variables.
@Command(
    name = "kvorum operator",
    description = "The Kvorum operator creates, scales, repairs and upgrades StoreClusters.",
    mixinStandardHelpOptions = true,
    abbreviateSynopsis = true,
    sortOptions = false,
    usageHelpWidth = 120,
    footer = {
      "",
      "The operator connects to Kubernetes using $KUBECONFIG, ~/.kube/config or the"
          + " Pod's service account, in that order.",
      "Exit codes: 0 stopped by a signal, 1 failed or lost leadership, 2 invalid flag."
    })
public final class OperatorOptions {

  private static final Map<String, String> VARIABLES =
      Map.of(
          "--namespaces", "WATCH_NAMESPACES",
          "--leader-elect", "LEADER_ELECT",
          "--lease-namespace", "POD_NAMESPACE",
          "--health-address", "HEALTH_ADDRESS");

  private static final String NAMESPACE = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?";
  private static final int LAST_PORT = 65_535;

  @Option(
      names = "--namespaces",
      paramLabel = "NAME",
      split = ",",
      description = "Namespaces to watch. Default: all. Env: WATCH_NAMESPACES.")
  private List<String> namespaces = List.of();

  @Option(
      names = "--leader-elect",
      arity = "1",
      paramLabel = "BOOL",
      description =
          "Use leader election, so that only one operator replica is active. Default:"
              + " true. Env: LEADER_ELECT.")
  private boolean electLeader = true;

  @Option(
      names = "--lease-namespace",
      paramLabel = "NAME",
      description =
          "Namespace of the leader election Lease. Default: kvorum-system. Env: POD_NAMESPACE.")
  private String leaseNamespace = "kvorum-system";

  @Option(
      names = "--health-address",
      paramLabel = "HOST:PORT",
      description =
          "Address that serves /livez, /readyz and /metrics. Default: 0.0.0.0:8080."
              + " Env: HEALTH_ADDRESS.")
  private String healthAddress = "0.0.0.0:8080";

  @Option(
      names = "--store-repository",
      paramLabel = "REPOSITORY",
      description =
          "Image repository for clusters that do not set spec.image.repository. Default: "
              + PodPolicy.DEFAULT_REPOSITORY
              + ".")
  private String storeRepository = PodPolicy.DEFAULT_REPOSITORY;

  @Option(
      names = "--allowed-images",
      paramLabel = "IMAGE",
      split = ",",
      description =
          "Images that members, sidecars and init containers may use. Each entry is an"
              + " image, a repository, or PREFIX/*. Default: any.")
  private List<String> allowedImages = List.of();

  @Option(
      names = "--allow-pod-overrides",
      arity = "1",
      paramLabel = "BOOL",
      description =
          "Allow StoreClusters to set image.command, and more in podTemplate.spec than where and when a Pod runs. Default: true.")
  private boolean allowPodOverrides = true;

  @Option(
      names = "--cluster-domain",
      paramLabel = "DOMAIN",
      description =
          "DNS domain of Services, for the members' certificates. Default: found in /etc/resolv.conf, or else "
              + PodPolicy.DEFAULT_DOMAIN
              + ".")
  private @Nullable String clusterDomain;

  private final Map<String, String> environment;
  private final CommandLine command;

  private OperatorOptions(Map<String, String> environment) {
    this.environment = environment;
    this.command = new CommandLine(this).setOverwrittenOptionsAllowed(true);
    command.setDefaultValueProvider(this::variable);
    command.getCommandSpec().version("kvorum operator " + OperatorVersion.get());
  }

  private @Nullable String variable(ArgSpec flag) {
    String name = flag instanceof OptionSpec option ? VARIABLES.get(option.longestName()) : null;
    return name == null ? null : environment.get(name);
  }

  /// Reads the flags and the environment.
  ///
  /// @throws ParameterException naming the flag, its value and the expected format
  public static OperatorOptions parse(List<String> arguments, Map<String, String> environment) {
    var options = new OperatorOptions(environment);
    options.command.parseArgs(arguments.toArray(String[]::new));
    options.check();
    return options;
  }

  private void check() {
    for (String name : namespaces()) {
      require(name.matches(NAMESPACE), "--namespaces", name, "a valid namespace name");
    }
    require(
        leaseNamespace.matches(NAMESPACE),
        "--lease-namespace",
        leaseNamespace,
        "a valid namespace name");
    require(
        healthAddress.matches("(.*:)?\\d{1,5}") && healthPort() <= LAST_PORT,
        "--health-address",
        healthAddress,
        "host:port, such as 0.0.0.0:8080");
    require(
        storeRepository.matches("([a-z0-9][a-z0-9._:/-]*/)?[a-z0-9._-]+"),
        "--store-repository",
        storeRepository,
        "a Kvorum image repository without a tag, such as " + PodPolicy.DEFAULT_REPOSITORY);
    if (clusterDomain != null) {
      require(
          clusterDomain.matches(NAMESPACE + "(\\." + NAMESPACE + ")*"),
          "--cluster-domain",
          clusterDomain,
          "a DNS domain, such as " + PodPolicy.DEFAULT_DOMAIN);
    }
    for (String image : allowedImages) {
      require(
          image.matches("\\w[\\w.:/@-]*(/\\*)?"),
          "--allowed-images",
          image,
          "an image, a repository, or PREFIX/*");
    }
  }

  private void require(boolean good, String flag, Object value, String wanted) {
    if (!good) {
      throw new ParameterException(
          command, "flag %s: '%s' is not %s".formatted(flag, value, wanted));
    }
  }

  /// Prints the help or the version if requested, and returns whether it did.
  public boolean printHelpIfAsked() {
    return CommandLine.printHelpIfRequested(command.getParseResult());
  }

  /// The namespaces to watch; empty means all.
  public Set<String> namespaces() {
    var names = new TreeSet<>(namespaces.stream().map(String::strip).toList());
    names.remove("");
    return names;
  }

  /// Another namespace must remain, because none means all.
  void skip(String namespace) {
    namespaces = namespaces().stream().filter(name -> !name.equals(namespace)).toList();
  }

  boolean electLeader() {
    return electLeader;
  }

  String leaseNamespace() {
    return leaseNamespace;
  }

  /// The operator's name in the Lease and in Events.
  public String identity() {
    return environment.getOrDefault(
        "POD_NAME", environment.getOrDefault("HOSTNAME", "kvorum-operator"));
  }

  /// The host to listen on; empty means all addresses.
  String healthHost() {
    return healthAddress.substring(0, Math.max(0, healthAddress.lastIndexOf(':')));
  }

  int healthPort() {
    return Integer.parseInt(healthAddress.substring(healthAddress.lastIndexOf(':') + 1));
  }

  public ClusterReconciler.Config reconcilerConfig(PodPolicy policy, boolean watchesNodes) {
    return new ClusterReconciler.Config(
        identity(), policy, watchesNodes, ClusterReconciler.STALE_AFTER);
  }

  public PodPolicy podPolicy(boolean openShift) {
    return new PodPolicy(
        storeRepository,
        List.copyOf(allowedImages),
        allowPodOverrides,
        openShift,
        Objects.requireNonNullElseGet(clusterDomain, OperatorOptions::findClusterDomain));
  }

  private static String findClusterDomain() {
    try {
      return clusterDomain(Files.readString(Path.of("/etc/resolv.conf")));
    } catch (IOException _) {
      return PodPolicy.DEFAULT_DOMAIN;
    }
  }

  /// The kubelet gives each Pod the search path `NAMESPACE.svc.DOMAIN svc.DOMAIN DOMAIN`.
  static String clusterDomain(String resolvConf) {
    return Pattern.compile("(?m)^search\\s.*?(?<=\\s)svc\\.(?!svc\\.)(\\S+?)\\.?(?=\\s|$)")
        .matcher(resolvConf)
        .results()
        .map(found -> found.group(1))
        .findFirst()
        .orElse(PodPolicy.DEFAULT_DOMAIN);
  }
}
