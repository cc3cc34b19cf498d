package org.flotilladb.engine.internal.mirror;

/**
 * A user that has logged in.
 *
 * @param name the name of the login, for the audit log
 * @param account the user of the catalog whose rights apply
 * @param drops how often an account with this name was dropped before the login
 * @param firstPasswordHash H2's hash in hexadecimal digits, if this user is to be the first of a new database; else empty
 */
public record SessionUser(String name, String account, long drops, String firstPasswordHash) {
    @Override
    public String toString() {
        return name;
    }
}
