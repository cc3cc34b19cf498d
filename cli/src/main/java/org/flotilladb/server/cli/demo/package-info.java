/** The sample data of the command {@code demo}, generated from a seed. */
package org.flotilladb.server.cli.demo;
