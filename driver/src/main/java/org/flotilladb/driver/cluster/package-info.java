/**
 * What the key space and the sessions at nodes share to reach a cluster: the network, the status of nodes, and calls that block. The
 * client is asynchronous: {@code BlockingCalls} blocks a thread until the response arrives, and {@code CancellableWait} cancels such a wait.
 */
@NullMarked
package org.flotilladb.driver.cluster;

import org.jspecify.annotations.NullMarked;
