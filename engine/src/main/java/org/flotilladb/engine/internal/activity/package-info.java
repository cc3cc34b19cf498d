/** What sessions do and have done, in this process and in the other instances. See docs/internals/monitoring.md. */
@NullMarked
package org.flotilladb.engine.internal.activity;

import org.jspecify.annotations.NullMarked;
