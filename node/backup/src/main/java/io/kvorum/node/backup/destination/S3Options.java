package io.kvorum.node.backup.destination;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// How to reach an S3 API. Credentials come from the AWS SDK's default chain.
///
/// @param endpoint the store's URL, or null for AWS
/// @param region null for the region of the environment, or else `us-east-1`
/// @param pathStyle whether the bucket goes into the URL's path instead of its host name
/// @param caFile the certificates to trust, in PEM, or null for those of the system
/// @param kmsKeyId the KMS key that encrypts new objects, or null for the bucket's default
public record S3Options(
    @Nullable String endpoint,
    @Nullable String region,
    boolean pathStyle,
    @Nullable Path caFile,
    @Nullable String kmsKeyId) {}
