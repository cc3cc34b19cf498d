/**
 * All threads, loops and timers of Flotilla, and what happens after an Error in one of them. docs/internals/threads.md has the rules.
 */
@NullMarked
package org.flotilladb.base.threads;

import org.jspecify.annotations.NullMarked;
