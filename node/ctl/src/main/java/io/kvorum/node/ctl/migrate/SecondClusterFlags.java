package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.client.ClientEndpoint;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import java.util.ArrayList;
import java.util.List;

/// The flags that name a second store beside the one of the global flags, each with a prefix.
final class SecondClusterFlags {

  private SecondClusterFlags() {}

  /// The flags; `whose` says which store they are about.
  static List<FlagSpec> flags(String prefix, String whose) {
    var flags = new ArrayList<FlagSpec>();
    flags.add(
        new FlagSpec(
            prefix + "endpoints",
            FlagSpec.NO_LETTER,
            FlagSpec.Kind.LIST,
            "",
            "members of " + whose + ": host:port or URL"));
    flags.addAll(accessFlags(prefix, whose));
    return flags;
  }

  /// How to get in, for a store that is named otherwise.
  static List<FlagSpec> accessFlags(String prefix, String whose) {
    return List.of(
        FlagSpec.text(
            prefix + "cacert", "", "verify " + whose + " with these CA certificates (PEM)"),
        FlagSpec.text(prefix + "cert", "", "the certificate shown to " + whose + " (PEM)"),
        FlagSpec.text(prefix + "key", "", "the key of that certificate (PEM)"),
        new FlagSpec(
            prefix + "insecure-transport",
            FlagSpec.NO_LETTER,
            FlagSpec.Kind.SWITCH,
            "true",
            "no TLS with " + whose + " unless an endpoint or a certificate asks for it"),
        FlagSpec.toggle(prefix + "insecure-skip-tls-verify", "accept any certificate of " + whose),
        FlagSpec.text(prefix + "user", "", "name[:password] at " + whose),
        FlagSpec.text(prefix + "password", "", "password of that user"));
  }

  static CtlConfig settings(Invocation invocation, String prefix) throws CtlFailure {
    FlagValues flags = invocation.flags();
    return settings(invocation, prefix, CtlConfig.endpoints(flags.list(prefix + "endpoints")));
  }

  static CtlConfig settings(Invocation invocation, String prefix, List<ClientEndpoint> endpoints) {
    FlagValues flags = invocation.flags();
    return invocation
        .settings()
        .toward(
            endpoints,
            new CtlConfig.Tls(
                flags.text(prefix + "cert"),
                flags.text(prefix + "key"),
                flags.text(prefix + "cacert"),
                flags.on(prefix + "insecure-skip-tls-verify"),
                !flags.on(prefix + "insecure-transport"),
                ""),
            new CtlConfig.Credentials(
                flags.text(prefix + "user"), flags.text(prefix + "password")));
  }
}
