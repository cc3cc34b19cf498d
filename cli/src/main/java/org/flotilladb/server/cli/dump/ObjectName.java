package org.flotilladb.server.cli.dump;

import org.flotilladb.server.cli.common.SqlNames;

/** The name of a table, view or sequence as the target database stores it. */
record ObjectName(String schema, String name) {

    String sql() {
        return SqlNames.quoted(schema) + "." + SqlNames.quoted(name);
    }

    /** The name in messages. */
    @Override
    public String toString() {
        return schema.equalsIgnoreCase("PUBLIC") ? name : schema + "." + name;
    }
}
