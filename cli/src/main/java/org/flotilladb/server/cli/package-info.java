/**
 * The command line: {@link org.flotilladb.server.cli.Main} and its subcommands. Every command except {@code server}
 * uses plain JDBC, so the shell and the benchmark work with any URL and any driver.
 *
 * <p>Rows go to standard output, everything else to standard error, both in UTF-8. A failure is one message and a
 * non-zero exit code; {@code --verbose} adds the stack trace. Exit codes: 0 success, 1 failure, 2 invalid command line.
 */
package org.flotilladb.server.cli;
