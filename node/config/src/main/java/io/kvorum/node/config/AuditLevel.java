package io.kvorum.node.config;

/// What the audit log records. Each level includes those before it.
public enum AuditLevel {
  NONE,
  ADMINISTRATION,
  WRITES
}
