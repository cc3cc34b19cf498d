/** Durable and private files on each operating system. */
@NullMarked
package org.flotilladb.files;

import org.jspecify.annotations.NullMarked;
