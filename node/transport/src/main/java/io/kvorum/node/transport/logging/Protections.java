package io.kvorum.node.transport.logging;

import io.grpc.Status;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Counts and logs how often one member or proxy has used each [Protection]. Thread-safe.
public final class Protections {
  private record Uses(LongAdder count, RateLimitedLog log) {}

  private final Map<Protection, Uses> uses = new EnumMap<>(Protection.class);

  public Protections() {
    for (Protection each : Protection.values()) {
      uses.put(
          each,
          new Uses(new LongAdder(), new RateLimitedLog(LoggerFactory.getLogger("protection"))));
    }
  }

  /// Counts one action, and logs one in ten seconds.
  ///
  /// @param client its user or address, as far as they are known
  public void record(Protection protection, @Nullable Object client, String what) {
    Uses own = usesOf(protection);
    own.count().increment();
    own.log()
        .atWarn()
        .addKeyValue("reason", protection.label())
        .addKeyValue("client", () -> client == null ? "unknown" : client.toString())
        .log("limited a client: {}", what);
  }

  /// Records a call's error if it is [registered][Protection#register], and returns whether it is.
  public boolean maybeRecord(@Nullable Object client, String method, Status status) {
    Protection protection = Protection.of(status);
    if (protection != null) {
      record(protection, client, method + " failed with " + status.getDescription());
    }
    return protection != null;
  }

  public long count(Protection protection) {
    return usesOf(protection).count().sum();
  }

  private Uses usesOf(Protection protection) {
    return Objects.requireNonNull(uses.get(protection));
  }
}
