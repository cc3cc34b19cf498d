/**
 * The formats of results, and their way to a pipe, a file or a terminal. Also the text that a user enters: its tokens, variables, and the
 * place of an error.
 */
@NullMarked
package org.flotilladb.server.cli.shell.output;

import org.jspecify.annotations.NullMarked;
