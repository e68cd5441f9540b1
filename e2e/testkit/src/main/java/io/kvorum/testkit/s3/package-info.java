/// An S3 server for tests, which can be as strict and as unreliable as the worst stores. Start with
/// [S3Server].
@NullMarked
package io.kvorum.testkit.s3;

import org.jspecify.annotations.NullMarked;
