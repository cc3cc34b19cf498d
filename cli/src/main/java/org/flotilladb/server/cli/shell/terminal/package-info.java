/** The shell at a terminal, with JLine: the prompt, completion, colors, the history, and the pager. */
@NullMarked
package org.flotilladb.server.cli.shell.terminal;

import org.jspecify.annotations.NullMarked;
