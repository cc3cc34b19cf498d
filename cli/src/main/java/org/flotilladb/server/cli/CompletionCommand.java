package org.flotilladb.server.cli;

import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The command {@code completion} prints a script that is generated from the commands, so it cannot become stale. */
@Command(name = "completion", description = "Print a script with which bash and zsh complete commands and options.")
final class CompletionCommand implements Runnable {

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        spec.commandLine()
                .getOut()
                .println(AutoComplete.bash("flotilla", spec.root().commandLine()));
    }
}
