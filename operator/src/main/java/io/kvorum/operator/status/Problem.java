package io.kvorum.operator.status;

/// What is wrong: a condition's reason, and a message that names the object to fix.
record Problem(String reason, String message) {}
