/**
 * Sessions of users. {@code StatementLoop} runs a statement, and repeats it after a conflict. {@code
 * MirrorConnection} moves the session to newer mirrors. {@code DdlRoute} decides where a DDL statement runs.
 */
package org.flotilladb.engine.internal.session;
