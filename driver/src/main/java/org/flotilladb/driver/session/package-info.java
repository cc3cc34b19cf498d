/**
 * The client of a session at a node. H2's JDBC classes run on a session that sends each statement to the node, so they convert values as
 * they do in the client. docs/internals/sessions.md has the protocol.
 */
@NullMarked
package org.flotilladb.driver.session;

import org.jspecify.annotations.NullMarked;
