package org.flotilladb.console;

/**
 * What the page shows of its editor's connection. A script runs only in this state, because its meaning depends on it.
 *
 * @param session names a connection whose transaction, variables, settings or temporary tables a new one would lack; otherwise empty
 * @param schema empty for that of a new connection
 */
record EditorState(String session, String schema, boolean inTransaction) {}
