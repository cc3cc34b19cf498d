/** What the shell shows about tables and other objects. It reads JDBC's metadata, so it works with other databases. */
@NullMarked
package org.flotilladb.server.cli.shell.catalog;

import org.jspecify.annotations.NullMarked;
