package io.kvorum.node.cli.command;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.text.PasswordText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The flags for a second cluster, such as `--source-cacert` or `--dest-user`.
public final class SecondClusterFlags {

  private SecondClusterFlags() {}

  /// The TLS and user flags. `whose` names the cluster in their help.
  public static List<FlagSpec> accessFlags(String prefix, String whose) {
    return List.of(
        FlagSpec.text(
            prefix + "cacert", "", "verify " + whose + " with these CA certificates (PEM)"),
        FlagSpec.text(prefix + "cert", "", "client certificate for " + whose + " (PEM)"),
        FlagSpec.text(prefix + "key", "", "private key of that certificate (PEM)"),
        FlagSpec.toggleOn(
            prefix + "insecure-transport",
            "use TLS with " + whose + " only for https endpoints or with TLS flags"),
        FlagSpec.toggle(
            prefix + "insecure-skip-tls-verify", "do not verify the certificate of " + whose),
        FlagSpec.text(prefix + "user", "", "name[:password] for " + whose),
        FlagSpec.text(prefix + "password", "", "password of that user"),
        FlagSpec.text(prefix + "password-file", "", "file with that password"));
  }

  public static ClientConfig settings(
      Invocation invocation, String prefix, List<ClientEndpoint> endpoints) throws ClientFailure {
    FlagValues flags = invocation.flags();
    return invocation
        .settings()
        .forCluster(
            endpoints,
            new ClientConfig.Tls(
                flags.text(prefix + "cert"),
                flags.text(prefix + "key"),
                flags.text(prefix + "cacert"),
                flags.on(prefix + "insecure-skip-tls-verify"),
                !flags.on(prefix + "insecure-transport"),
                ""),
            new ClientConfig.Credentials(flags.text(prefix + "user"), password(flags, prefix)));
  }

  private static String password(FlagValues flags, String prefix) throws ClientFailure {
    String file = flags.text(prefix + "password-file");
    try {
      return file.isEmpty() ? flags.text(prefix + "password") : PasswordText.read(Path.of(file));
    } catch (IOException e) {
      throw ClientFailure.badArguments("cannot read --%spassword-file: %s".formatted(prefix, e));
    } catch (IllegalArgumentException e) {
      throw ClientFailure.badArguments(
          "--%spassword-file=%s: %s".formatted(prefix, file, e.getMessage()));
    }
  }
}
