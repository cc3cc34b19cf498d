package org.flotilladb.region.client;

/**
 * The result of a lock.
 *
 * @param value the newest value including buffered writes, or null
 * @param isNewer whether the row exists and has a version above the read timestamp of the statement
 */
public record LockedRow(byte[] value, boolean isNewer) {}
