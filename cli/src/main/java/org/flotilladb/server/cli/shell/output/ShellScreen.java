package org.flotilladb.server.cli.shell.output;

/** The terminal that shows the standard output. */
public interface ShellScreen {
    /** Its present width. */
    int columns();

    boolean hasColors();
}
