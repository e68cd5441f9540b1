/// Sends backups to clients. The file format is in the module `node/etcdformat`.
@NullMarked
package io.kvorum.node.server.api.export;

import org.jspecify.annotations.NullMarked;
