/// The places that keep backups: an S3 bucket, a container in Azure or a directory. [Destinations]
/// opens each as a [Destination].
@NullMarked
package io.kvorum.node.backup.destination;

import org.jspecify.annotations.NullMarked;
