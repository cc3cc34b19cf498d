/** The formats of results, and their way to a pipe, a file or a terminal. */
@NullMarked
package org.flotilladb.server.cli.shell.output;

import org.jspecify.annotations.NullMarked;
