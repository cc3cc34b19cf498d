/**
 * Jobs: long work that one client process owns through a lease, and that another one can continue. {@link
 * org.flotilladb.engine.internal.job.JobRegistry} is the entry point. docs/internals/jobs.md has the rules.
 */
package org.flotilladb.engine.internal.job;
