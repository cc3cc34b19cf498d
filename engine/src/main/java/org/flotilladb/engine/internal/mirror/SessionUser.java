package org.flotilladb.engine.internal.mirror;

import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/**
 * A user that has logged in.
 *
 * @param name the name of the login, for the audit log
 * @param account the user of the catalog whose rights apply
 * @param drops how often an account with this name was dropped before the login
 * @param firstPasswordHash H2's hash in hexadecimal digits, if this user is to be the first of a new database; else empty
 */
public record SessionUser(String name, String account, long drops, String firstPasswordHash) {
    /** @param database the number of the database of the account */
    public byte[] toBytes(long database) {
        RowWriter out = new RowWriter();
        out.number(database);
        out.text(name);
        out.text(account);
        out.number(drops);
        return out.toBytes();
    }

    /** Returns null if the login was for another database. */
    static SessionUser of(byte[] bytes, long database) {
        RowReader in = new RowReader(bytes);
        return in.number() == database ? new SessionUser(in.text(), in.text(), in.number(), "") : null;
    }

    @Override
    public String toString() {
        return name;
    }
}
