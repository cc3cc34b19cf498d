/**
 * Runs an UPDATE or DELETE as a job in small transactions, once or by a schedule. docs/internals/jobs.md has the rules.
 */
@NullMarked
package org.flotilladb.engine.internal.feature.batch;

import org.jspecify.annotations.NullMarked;
