/// `./kvorum demo`: a scripted tour of a cluster that scales and heals.
@NullMarked
package io.kvorum.localkube.demo;

import org.jspecify.annotations.NullMarked;
