/// Finds or downloads Kubernetes' own programs and Helm.
@NullMarked
package io.kvorum.localkube.programs;

import org.jspecify.annotations.NullMarked;
