package io.kvorum.operator.certificates;

import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.store.MemberEndpoint;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;

/// A CA that is not the operator's.
public final class ForeignCa {
  private ForeignCa() {}

  /// The data of a Secret that the members can use on both planes.
  public static Map<String, String> issue(ClusterSettings settings) {
    var empty = new MemberEndpoint.Certificates("foreign", Map.of());
    try {
      var data =
          new TreeMap<>(
              OperatorCa.of(empty, Instant.now())
                  .issue(empty, "member", settings.dnsNames(Plane.CLIENT))
                  .pems());
      data.replaceAll(
          (_, pem) -> Base64.getEncoder().encodeToString(pem.getBytes(StandardCharsets.UTF_8)));
      return data;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
