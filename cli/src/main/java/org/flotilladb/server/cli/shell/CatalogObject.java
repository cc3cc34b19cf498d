package org.flotilladb.server.cli.shell;

/**
 * A table, view or sequence, with its names as the database stores them.
 *
 * @param schema empty in a database without schemas
 * @param type in lower case, for example {@code table}
 */
public record CatalogObject(String schema, String name, String type, String comment) {
    boolean isTable() {
        return type.endsWith("table") || type.endsWith("temporary");
    }

    public boolean isView() {
        return type.endsWith("view");
    }

    public boolean isSequence() {
        return type.equals("sequence");
    }
}
