package org.flotilladb.server.cli.dump;

/** The name of a table, view or sequence as the target database stores it. */
record ObjectName(String schema, String name) {

    static String quote(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    String sql() {
        return quote(schema) + "." + quote(name);
    }

    /** The name in messages. */
    @Override
    public String toString() {
        return schema.equalsIgnoreCase("PUBLIC") ? name : schema + "." + name;
    }
}
