/// The command-line client, `kvorum ctl`: etcdctl's commands, flags, output and exit codes.
///
/// `Ctl` parses a command line and runs one of the `Commands`. Most of them are in `v3`.
@NullMarked
package io.kvorum.node.ctl;

import org.jspecify.annotations.NullMarked;
