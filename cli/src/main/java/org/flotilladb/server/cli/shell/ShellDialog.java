package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.nio.file.Path;

/** What commands can ask of the person at the prompt. */
public interface ShellDialog {
    String askPassword();

    /** Opens a file in the user's editor, and then offers its text as the next input. */
    void edit(Path file) throws IOException;
}
