package io.kvorum.localkube.auth;

import java.util.List;

/// An authenticated user and their groups.
public record UserInfo(String name, List<String> groups) {

  /// The user of the kubeconfig, who has all permissions.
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
