/** The HTTP port of a node, for probes and the console. Depends on no other package of the server. */
@NullMarked
package org.flotilladb.server.node.http;

import org.jspecify.annotations.NullMarked;
