/// The places that keep backups: an S3 bucket or a directory. [Destinations] opens either as a
/// [Destination].
@NullMarked
package io.kvorum.node.backup.destination;

import org.jspecify.annotations.NullMarked;
