package io.kvorum.suite.members;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.LocalMember;
import io.kvorum.testkit.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A member of a test. It may have a proxy before it, or a name by which its peers find it.
public final class MemberProcess extends LocalMember {

  /// A name that the certificate of every member has.
  public static final String ANY = "member";

  /// What the name of the certificate ends with that its proxy shows to it.
  private static final String DIALLING = "-dialling";

  /// Has the proxy leave the member list to the members.
  private static final String UNLISTED = "--advertise-client-url=";

  static final Duration START_BOUND = Duration.ofMinutes(3);

  private final Product product;

  /// Where the other members find it: its own address, or a name.
  private String peerHost;

  /// What its certificate has besides the usual names, each after a comma.
  private String moreNames = "";

  private final @Nullable ProxyProcess proxy;
  private boolean heapIsSmall;

  MemberProcess(Product product, String name, Path directory) {
    this(product, name, directory, null, product.isReachedThroughProxies());
  }

  /// A member that speaks TLS with everybody: its certificate is `<name>`, signed by `ca`.
  ///
  /// @param proxied whether clients reach it through a proxy of its own
  MemberProcess(
      Product product,
      String name,
      Path directory,
      @Nullable Certificates certificates,
      boolean proxied) {
    super(name, directory, certificates);
    this.proxy = proxied ? new ProxyProcess(directory) : null;
    this.product = product;
    this.peerHost = address;
  }

  /// A member that the others find by a name.
  public static MemberProcess named(String name, Path directory, String peerHost) {
    var member = new MemberProcess(Product.KVORUM, name, directory, null, false);
    member.peerHost = peerHost;
    return member;
  }

  @Override
  public String endpoint() {
    return proxy == null ? ownEndpoint() : proxy.endpoint();
  }

  @Override
  public String peerUrl() {
    return scheme() + peerHost + ":" + PEER_PORT;
  }

  /// Where it says in plaintext how it is.
  public String healthUrl() {
    return certificates == null ? scheme() + ownEndpoint() : metricsUrl();
  }

  /// Has its peers find it by its name, and its clients at these addresses too. It must use TLS.
  public void placeBehind(List<String> addresses) throws Exception {
    peerHost = name;
    moreNames = ",DNS:" + name + ",IP:" + String.join(",IP:", addresses);
    renewCertificate(Objects.requireNonNull(certificates));
  }

  /// Gives it a certificate, or a new one while it runs.
  void renewCertificate(Certificates certificates) throws Exception {
    String next = name + "-next";
    // A member that dials others comes from the usual address, which etcd looks for, too.
    String names = "IP:" + address + ",IP:127.0.0.1,DNS:" + ANY + moreNames;
    if (proxy != null) {
      names += ",IP:" + proxy.address();
      certificates.issueNameless(name + DIALLING, "IP:127.0.0.1");
    }
    certificates.issue(next, names);
    for (String suffix : List.of(".key", ".crt")) {
      Files.move(
          Path.of(certificates.file(next + suffix)),
          Path.of(certificates.file(name + suffix)),
          StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /// The flags of the tutorials; `dashes` is what stands before each, and joins name and value.
  public List<String> flags(String dashes, boolean joined, String cluster, String state) {
    var flags = new ArrayList<>(flags(cluster, state));
    if (certificates != null) {
      flags.add("--listen-metrics-urls=" + metricsUrl());
    }
    return flags.stream()
        .map(flag -> flag.replaceFirst("--", dashes))
        .flatMap(flag -> joined ? Stream.of(flag) : Stream.of(flag.split("=", 2)))
        .toList();
  }

  /// From its next start on it has a heap of 256 MiB, however large the machine is.
  void keepHeapSmall() {
    heapIsSmall = true;
  }

  /// A launch with the product's program, to be given flags or environment.
  public Program.Launch launch() {
    Program.Launch launch = product.member().in(directory);
    return heapIsSmall ? launch.environment("KVORUM_JAVA_OPTS", "-Xmx256m") : launch;
  }

  /// Starts it with flags in the usual form, and more of them.
  void start(String cluster, String state, String... more) {
    start(launch().with(flags("--", true, cluster, state).toArray(String[]::new)).with(more));
  }

  @Override
  public void start(Program.Launch launch) {
    super.start(launch);
    if (proxy != null) {
      proxy.launch(
          ownEndpoint(),
          certificates == null
              ? new String[] {UNLISTED}
              : ProxyProcess.tls(certificates, name, name + DIALLING, UNLISTED));
    }
  }

  /// Delays each sync of its log, such as by `300ms`, until the result is closed. Every system call
  /// waits for strace, which therefore gets a session with its own share of the CPU.
  public Program delaySyncs(String delay) {
    Program.needs("strace");
    return Program.command(
            "setsid",
            "strace",
            "-fqq",
            "-o/dev/null",
            "--trace=fdatasync",
            "--inject=fdatasync:delay_enter=" + delay,
            "-p" + program().pid())
        .start();
  }

  /// A dump of its threads, with what each has allocated.
  String threads() {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    return Program.command(jcmd, Long.toString(program().pid()), "Thread.print", "-e")
        .run(START_BOUND)
        .output();
  }

  /// Waits until it says that it serves, which takes a leader, and until its client port is open: a
  /// moment later, where it says so on another one.
  public void awaitHealthy() {
    Http.awaitOk(program(), healthUrl() + "/health", START_BOUND);
    program().awaitWhileAlive("its client port is open", START_BOUND, this::isOpen);
    if (proxy != null) {
      proxy.awaitHealthy();
    }
  }

  @Override
  public void close() {
    super.close();
    if (proxy != null) {
      proxy.close();
    }
  }
}
