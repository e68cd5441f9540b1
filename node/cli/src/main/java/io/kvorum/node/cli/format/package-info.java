/// The output formats of `--write-out`. They match etcdctl's byte for byte.
@NullMarked
package io.kvorum.node.cli.format;

import org.jspecify.annotations.NullMarked;
