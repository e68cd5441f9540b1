/// The console's server: it serves the page, and makes the page's calls as a client of the store.
///
/// [ConsoleServer] guards the door, and [ConsoleApi] lists the calls. The page's sources are in
/// `web`.
@NullMarked
package io.kvorum.console;

import org.jspecify.annotations.NullMarked;
