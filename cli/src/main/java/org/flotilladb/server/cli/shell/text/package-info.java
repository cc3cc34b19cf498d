/** What the shell knows about the text that a user enters: its tokens, variables, and the place of an error. */
@NullMarked
package org.flotilladb.server.cli.shell.text;

import org.jspecify.annotations.NullMarked;
