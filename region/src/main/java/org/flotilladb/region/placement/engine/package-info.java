/**
 * The decisions of the Placement Driver, as functions of the heartbeats of Stores and Regions: no I/O, no clock, no
 * random numbers. {@link org.flotilladb.region.placement.engine.PlacementEngine} is the entry point: it receives
 * heartbeats and the time, and returns requests for the leaders of Regions.
 *
 * <p>A decision is an {@link org.flotilladb.region.placement.engine.PlacementOperator}: a few steps on one Region. A step is
 * repeated until the Region's heartbeat shows that it is done. Each request has the epoch for which it was decided, so
 * a late or repeated one has no effect. Nothing is stored: a new leader of the Placement Driver reads the Stores from
 * the replicated state, receives heartbeats from all Stores and Regions within about a second, and decides again.
 *
 * <p>Some checks examine one Region: {@code LeaderCheck}, {@code ReplicaCheck}, {@code SplitCheck}, {@code SpreadCheck}
 * and {@code MergeCheck}, in this order. Others examine all Stores: {@code LoadBalance}, {@code RegionBalance} and
 * {@code LeaderGathering}. A balancing move must reduce the difference between the two Stores, including the effects of
 * running operators. So each move reduces the sum of squares, and balancing terminates.
 */
package org.flotilladb.region.placement.engine;
