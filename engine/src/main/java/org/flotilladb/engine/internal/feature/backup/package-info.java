/**
 * Copies the keys of one database into files, and from there into another key space. {@code BackupJob} takes a backup, and {@code
 * BackupRestore} restores it. docs/internals/backup-format.md has the rules.
 */
package org.flotilladb.engine.internal.feature.backup;
