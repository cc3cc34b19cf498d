package org.flotilladb.driver;

import java.nio.file.Path;
import java.util.List;

/**
 * The configuration of a node inside an application.
 *
 * @param directory the data directory
 * @param listen the address at which the node listens, {@code host:port}; empty: discovery finds it
 * @param advertise the address at which other nodes reach this node; the lists of nodes contain this address
 * @param peers all nodes of a new cluster, including this one; empty: only this node, or the nodes that the directory
 *     records
 * @param join some nodes of the cluster to join; empty: none
 * @param labels the location of the node, {@code zone=NAME,host=NAME}; may be empty
 * @param startTimeoutMs the time after which a node with JOIN stops waiting for the cluster
 * @param maxMemoryBytes the memory outside the heap that the node may use
 * @param maxDiskBytes the largest size of the directory; 0: the size of the disk
 * @param networkThreads the number of threads for connections
 * @param certificates the directory with the certificates of the node; null: no encryption and no login
 * @param insecure whether the node may listen on any address without certificates
 * @param replaceLost whether a running cluster replaces the Store of this node if the directory is empty
 * @param witness whether the node only votes and stores no rows
 * @param discover the names of all instances; empty: no discovery
 * @param expected the least number of instances that found a cluster by discovery
 * @param ephemeral whether the directory does not outlive the process
 * @param http the address for probes; empty: none
 * @param console whether that address also serves the console
 * @param servesSessions whether the node runs sessions for clients
 */
public record NodeConfig(
        Path directory,
        String listen,
        String advertise,
        List<String> peers,
        List<String> join,
        String labels,
        long startTimeoutMs,
        long maxMemoryBytes,
        long maxDiskBytes,
        long networkThreads,
        Path certificates,
        boolean insecure,
        boolean replaceLost,
        boolean witness,
        List<String> discover,
        long expected,
        boolean ephemeral,
        String http,
        boolean console,
        boolean servesSessions) {}
