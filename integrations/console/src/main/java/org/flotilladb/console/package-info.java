/** The console in the browser: the files of the page, and the requests that it sends. DESIGN.md has the decisions. */
@NullMarked
package org.flotilladb.console;

import org.jspecify.annotations.NullMarked;
