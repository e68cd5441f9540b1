package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The cluster of a test.
public final class MemberCluster extends LocalCluster<MemberProcess> {

  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);

  private static final int LAST_WORDS = 4_000;

  private final Product product;
  private final Path directory;
  private final @Nullable Certificates certificates;

  public MemberCluster(Product product, Path directory, int size) {
    this(product, directory, size, null, product.isReachedThroughProxies());
  }

  private MemberCluster(
      Product product,
      Path directory,
      int size,
      @Nullable Certificates certificates,
      boolean proxied) {
    super(COMMAND_TIMEOUT);
    this.product = product;
    this.directory = directory;
    this.certificates = certificates;
    for (int i = 0; i < size; i++) {
      members.add(new MemberProcess(product, "infra" + i, directory, certificates, proxied));
    }
  }

  /// Members in plaintext.
  ///
  /// @param proxied whether each has a proxy before it
  public static MemberCluster plain(Product product, Path directory, int size, boolean proxied) {
    return new MemberCluster(product, directory, size, null, proxied);
  }

  /// Members that ask everybody for a certificate; `client` and `root` are such.
  public static MemberCluster withTls(
      Product product, Path directory, int size, Certificates certificates) throws Exception {
    return withTls(product, directory, size, certificates, product.isReachedThroughProxies());
  }

  /// @param proxied whether each has a proxy before it, which asks for certificates as well
  static MemberCluster withTls(
      Product product, Path directory, int size, Certificates certificates, boolean proxied)
      throws Exception {
    var cluster = new MemberCluster(product, directory, size, certificates, proxied);
    for (String client : List.of("client", "root")) {
      certificates.issue(client, "IP:127.0.0.1");
      certificates.rewriteKey(client, client + "-pkcs8");
    }
    for (MemberProcess member : cluster.members) {
      member.renewCertificate(certificates);
    }
    return cluster;
  }

  /// For tests of what does not fit into memory.
  MemberCluster withSmallHeaps() {
    members.forEach(MemberProcess::keepHeapSmall);
    return this;
  }

  /// A member that is not part of the cluster yet.
  MemberProcess newMember(String name) {
    var member = new MemberProcess(product, name, directory);
    members.add(member);
    return member;
  }

  /// Starts all members as a new cluster, or again on the data they have.
  ///
  /// @param more flags beside the usual ones
  public MemberCluster start(String... more) {
    members.forEach(member -> member.start(initialCluster(), "new", more));
    members.forEach(MemberProcess::awaitHealthy);
    return this;
  }

  /// Whether every member's process runs.
  public boolean isAlive() {
    return members.stream().allMatch(member -> member.program().isAlive());
  }

  /// Fails if a member has ended, as it does on a bug, or if one of its threads met an error.
  public void assertNoCrash() {
    assertThat(isAlive()).as(this::logTails).isTrue();
    assertThat(logTails()).doesNotContain("OutOfMemoryError", "Invariant", "StackOverflow");
  }

  /// What the members wrote last on standard error.
  public String logTails() {
    return members.stream()
        .map(member -> member.program().errors())
        .map(text -> text.substring(Math.max(0, text.length() - LAST_WORDS)))
        .collect(Collectors.joining("\n"));
  }

  @Override
  protected Optional<Certificates> certificates() {
    return Optional.ofNullable(certificates);
  }
}
