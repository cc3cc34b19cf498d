/** Connects the commands to a database or a cluster: options, addresses, and errors of unavailable nodes. */
package org.flotilladb.server.cli.connect;
