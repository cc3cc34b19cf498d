package org.flotilladb.engine;

import java.util.function.Consumer;

/**
 * How an administrator reaches the owner of a session. Its functions do not block, and any thread may call them.
 *
 * @param client describes the process of the application; empty if that is this one
 * @param cancel cancels the running statement, if there is one
 * @param terminate rolls the transaction back and closes the connection, with the reason for its user
 */
public record SessionControl(String client, Runnable cancel, Consumer<String> terminate) {}
