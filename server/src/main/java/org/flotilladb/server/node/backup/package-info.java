/** What the nodes of a cluster do together for scheduled backups. See docs/internals/backup-format.md. */
@NullMarked
package org.flotilladb.server.node.backup;

import org.jspecify.annotations.NullMarked;
