package org.flotilladb.server.cli.common;

import java.io.Console;

/** Detects whether a person uses a command in a terminal. Then commands ask questions and print tables. Stateless. */
public final class TerminalDetection {

    private TerminalDetection() {}

    /** Whether both standard input and standard output are a terminal. */
    public static boolean isInteractive() {
        Console console = System.console();
        return console != null && console.isTerminal();
    }
}
