/** Runs the sessions of clients at this node, within limits. docs/internals/sessions.md has the protocol. */
@NullMarked
package org.flotilladb.server.node.session;

import org.jspecify.annotations.NullMarked;
