/// The places that keep backups: a bucket of S3 or of Google Cloud Storage, a container in Azure or
/// a directory. [Destinations] opens each as a [Destination].
@NullMarked
package io.kvorum.node.backup.destination;

import org.jspecify.annotations.NullMarked;
