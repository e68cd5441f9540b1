/// The plugin `kubectl kvorum`, which runs the operator's planner for its forecasts. It talks only
/// to the Kubernetes API, with the caller's permissions. It connects to no Pod and reads no Secret.
@NullMarked
package io.kvorum.plugin;

import org.jspecify.annotations.NullMarked;
