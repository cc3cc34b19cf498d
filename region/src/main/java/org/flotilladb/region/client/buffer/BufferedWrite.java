package org.flotilladb.region.client.buffer;

import java.util.function.Supplier;
import org.flotilladb.proto.MutationKind;

/**
 * One change of a key by a transaction.
 *
 * @param forUpdateTs a version above this timestamp is a conflict; 0 for the start timestamp
 * @param position increases from write to write of the transaction. A savepoint is such a position
 * @param value reads the value, which may be null. Valid until the next rollback or spill of the {@link WriteHistory}
 */
record BufferedWrite(byte[] key, MutationKind kind, long forUpdateTs, long position, Supplier<byte[]> value) {}
