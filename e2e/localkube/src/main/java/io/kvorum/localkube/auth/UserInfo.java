package io.kvorum.localkube.auth;

import java.util.List;

/// Who asks.
public record UserInfo(String name, List<String> groups) {

  /// Whoever holds the kubeconfig: may do everything.
  public static final UserInfo ADMIN =
      new UserInfo("kubernetes-admin", List.of("system:masters", "system:authenticated"));

  static UserInfo serviceAccount(String namespace, String name) {
    return new UserInfo(
        "system:serviceaccount:" + namespace + ":" + name,
        List.of(
            "system:serviceaccounts",
            "system:serviceaccounts:" + namespace,
            "system:authenticated"));
  }
}
