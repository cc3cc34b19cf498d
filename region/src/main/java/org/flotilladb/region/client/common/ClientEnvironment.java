package org.flotilladb.region.client.common;

import org.flotilladb.proto.MessageTransport;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler;

/**
 * The interfaces that a client uses for time, threads, random numbers and the network.
 *
 * @param local the node in this process, or null
 * @param failPoints places where a test injects failures
 * @param fileThreads read the temporary files of a commit. They differ from the scheduler if that also runs the loop of a Store
 */
public record ClientEnvironment(
        Clock clock,
        Scheduler scheduler,
        RandomSource random,
        MessageTransport transport,
        LocalNode local,
        FailPoints failPoints,
        Scheduler fileThreads) {

    public ClientEnvironment(
            Clock clock,
            Scheduler scheduler,
            RandomSource random,
            MessageTransport transport,
            LocalNode local,
            FailPoints failPoints) {
        this(clock, scheduler, random, transport, local, failPoints, scheduler);
    }

    /** With all fail points off. */
    public ClientEnvironment(
            Clock clock, Scheduler scheduler, RandomSource random, MessageTransport transport, LocalNode local) {
        this(clock, scheduler, random, transport, local, FailPoints.OFF);
    }
}
