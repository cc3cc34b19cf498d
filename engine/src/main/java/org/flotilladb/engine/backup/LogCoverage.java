package org.flotilladb.engine.backup;

import java.time.Instant;

/**
 * The time after a backup whose states its log can restore.
 *
 * @param run describes the run if it has begun after the backup; otherwise empty
 * @param until the time of the backup if no file follows it
 * @param gapUntil the time of the next backup if the log does not reach it; otherwise null
 * @param problem names a missing file; otherwise empty
 */
public record LogCoverage(String run, int files, Instant until, Instant gapUntil, String problem) {}
