package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.noEffect;
import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.LOGGING;
import static io.kvorum.node.config.FlagGroup.MONITORING;
import static io.kvorum.node.config.FlagGroup.TRACING;
import static io.kvorum.node.config.ValueType.LIST;
import static io.kvorum.node.config.ValueType.OPTIONAL_URLS;
import static io.kvorum.node.config.ValueType.SWITCH;
import static io.kvorum.node.config.ValueType.TEXT;
import static io.kvorum.node.config.ValueType.choice;
import static io.kvorum.node.config.ValueType.duration;
import static io.kvorum.node.config.ValueType.orDefault;
import static io.kvorum.node.config.ValueType.whole;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// The flags for metrics, logging and tracing.
final class MonitoringFlags {

  private static final String NO_TRACING = "this release sends no traces";

  private static final ValueType<String> LEVELS =
      choice("debug", "info", "warn", "error", "dpanic", "panic", "fatal");

  static final Flag<String> METRICS =
      works(
          "metrics",
          MONITORING,
          orDefault(choice("basic", "extensive")),
          "basic",
          "Set of metrics: 'extensive' adds latency histograms of every gRPC method.");
  static final Flag<List<Url>> LISTEN_METRICS_URLS =
      works(
          "listen-metrics-urls",
          MONITORING,
          OPTIONAL_URLS,
          "",
          "Additional URLs that serve /metrics, /health, /livez and /readyz.");
  static final Flag<List<String>> LOG_OUTPUTS =
      works(
          "log-outputs",
          LOGGING,
          LIST,
          "default",
          "Where log lines go: default (stderr), stderr, stdout, systemd/journal, or paths of files.");
  static final Flag<String> LOG_LEVEL =
      works(
          "log-level",
          LOGGING,
          orDefault(text -> LEVELS.parse(text.toLowerCase(Locale.ROOT))),
          "info",
          "Minimum log level: debug, info, warn, error, panic or fatal.");
  static final Flag<String> LOG_FORMAT =
      works(
          "log-format",
          LOGGING,
          orDefault(choice("json", "console")),
          "json",
          "Log format: json or console.");
  static final Flag<String> AUDIT_LEVEL =
      works(
          "audit-level",
          LOGGING,
          orDefault(choice("none", "administration", "writes")),
          "none",
          "What the audit log records: none; administration, with logins and denied calls; or also writes. Its lines go to --log-outputs, whatever --log-level is.");

  static final Flag<Duration> WARNING_APPLY_DURATION =
      works(
          "warning-apply-duration",
          LOGGING,
          ValueType.positiveDuration(),
          "100ms",
          "Log a warning if a read, or applying a batch of entries, takes longer than this.");

  static final List<Flag<?>> ALL =
      List.of(
          noEffect(
              "enable-pprof",
              MONITORING,
              SWITCH,
              "false",
              "pprof profiles Go programs; use jcmd and the JDK's flight recorder"),
          METRICS,
          LISTEN_METRICS_URLS,
          noEffect(
              "logger",
              LOGGING,
              orDefault(choice("zap", "capnslog")),
              "zap",
              "log lines always have zap's format"),
          LOG_OUTPUTS,
          LOG_LEVEL,
          LOG_FORMAT,
          AUDIT_LEVEL,
          noEffect(
              "enable-log-rotation",
              LOGGING,
              SWITCH,
              "false",
              "the member does not rotate its log files; use logrotate with copytruncate"),
          noEffect(
              "log-rotation-config-json",
              LOGGING,
              TEXT,
              "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false,"
                  + " \"compress\": false}",
              "the member does not rotate its log files"),
          noEffect(
              "log-package-levels",
              LOGGING,
              TEXT,
              "",
              "use --log-level; libraries log only warnings and errors"),
          WARNING_APPLY_DURATION,
          noEffect(
              "warning-unary-request-duration",
              LOGGING,
              duration(Duration.ZERO),
              "300ms",
              "writes are logged after a second, and reads after --warning-apply-duration"),
          noEffect("enable-distributed-tracing", TRACING, SWITCH, "false", NO_TRACING),
          noEffect("distributed-tracing-address", TRACING, TEXT, "localhost:4317", NO_TRACING),
          noEffect("distributed-tracing-service-name", TRACING, TEXT, "etcd", NO_TRACING),
          noEffect("distributed-tracing-instance-id", TRACING, TEXT, "", NO_TRACING),
          noEffect(
              "distributed-tracing-sampling-rate", TRACING, whole(0, 1_000_000), "0", NO_TRACING));

  private MonitoringFlags() {}
}
