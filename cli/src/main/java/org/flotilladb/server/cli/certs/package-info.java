/**
 * The certificates of a cluster: a certificate authority (CA) of its own, and the certificates of nodes and users that
 * it signs. The command {@code certs} uses this package. Nodes and applications only read the resulting files.
 */
package org.flotilladb.server.cli.certs;
