package io.kvorum.node.backup.destination;

import java.time.Instant;

/// An object in a [Destination].
///
/// @param size its length in bytes
/// @param modified when it was written, by the destination's clock
public record StoredObject(String name, long size, Instant modified) {}
