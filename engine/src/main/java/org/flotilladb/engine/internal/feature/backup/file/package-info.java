/** The files of backups. They contain ordered keys and values, whose meaning this package does not know. */
package org.flotilladb.engine.internal.feature.backup.file;
