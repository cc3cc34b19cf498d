package org.flotilladb.server.cli;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.recovery.MajorityRecovery;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.node.DirectoryRecovery;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code recover} makes a cluster out of the nodes that have survived the loss of a majority. */
@Command(
        name = "recover",
        description =
                "Recover a cluster from the directories of its surviving nodes after the permanent loss of a majority.",
        footer = {
            "",
            "Stop all nodes and copy the directories first. The last transactions before the loss may be missing, in",
            "whole or in part. The lost nodes can return only with empty directories."
        })
public final class RecoverCommand implements Callable<Integer> {
    @Parameters(paramLabel = "DIR", arity = "1..*", description = "Data directories of the surviving nodes.")
    private List<Path> directories;

    @Option(
            names = "--accept-loss",
            description = "Change the directories. Without this option, the command only checks them.")
    private boolean acceptLoss;

    @Override
    public Integer call() {
        try (DirectoryRecovery recovery = new DirectoryRecovery(directories)) {
            List<String> lost = recovery.check();
            if (!acceptLoss) {
                throw new CliException("Nothing was changed. The recovery would exclude "
                        + (lost.isEmpty() ? "no other node" : String.join(" and ", lost))
                        + " permanently, and the last transactions before the loss may be missing, in whole or in part."
                        + " Start these nodes if they still exist. Otherwise copy the directories, and repeat the"
                        + " command with --accept-loss.");
            }
            MajorityRecovery.Result result = recovery.recover();
            System.out.println("Cluster " + Long.toHexString(result.clusterId()) + " has all " + result.regions()
                    + " Regions. Start the surviving nodes, add nodes with empty directories, and run"
                    + " 'flotilla check'.");
            return 0;
        } catch (StorageException e) {
            throw new CliException(e.getMessage(), e);
        }
    }
}
