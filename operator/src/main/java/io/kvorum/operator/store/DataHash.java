package io.kvorum.operator.store;

import java.util.OptionalLong;

/// The hash of a member's keys. Only hashes with the same compact revision can be compared.
///
/// @param compactRevision absent if the member lacks revisions, so that it differs in any case
public record DataHash(String value, OptionalLong compactRevision) {}
