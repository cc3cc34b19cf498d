package org.flotilladb.engine.internal.plan;

import org.h2.index.Index;

/**
 * How a plan reads one table, with the estimates for one execution of its query.
 *
 * @param searches the rows of the tables before it
 * @param foundRows what all searches return together
 * @param keptRows those that meet the conditions
 * @param hashes whether a hash table is cheaper than the searches of the index
 */
record JoinStep(Index index, double searches, double foundRows, double keptRows, double costNs, boolean hashes) {
    JoinStep withoutHashTable() {
        return new JoinStep(index, searches, foundRows, keptRows, costNs, false);
    }
}
