/// `./kvorum images`: the container images of member and operator, made without a container engine.
///
/// The files of an image are gathered in a directory: `SystemFiles` from Debian's packages,
/// `JavaRuntime` by jlink, `ProgramFiles` from the last build. `Archive` packs the directory, and
/// `Registry` pushes archives.
@NullMarked
package io.kvorum.images;

import org.jspecify.annotations.NullMarked;
