/** The places that keep the files of backups. This package does not know what the files contain. */
@NullMarked
package org.flotilladb.engine.internal.feature.backup.place;

import org.jspecify.annotations.NullMarked;
