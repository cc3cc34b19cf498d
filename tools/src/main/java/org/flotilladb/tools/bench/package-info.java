/**
 * The benchmark. It runs small workloads over plain JDBC with any URL and driver. It records latencies in
 * HdrHistograms, and the processor time of this process and of others.
 */
package org.flotilladb.tools.bench;
