package io.kvorum.suite.day;

import java.util.List;

/// All that an application needs to reach a store. Its user may read and write `/USER/`.
///
/// @param endpoints each is `HOST:PORT`
public record Access(List<String> endpoints, Tls tls, String user, String password) {

  /// The names of PEM files. The key is in PKCS #8.
  public record Tls(String ca, String certificate, String key) {}
}
