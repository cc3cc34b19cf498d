package org.flotilladb.sqltests.load;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;

/**
 * Runs the load in a process that {@code FileKillTest} starts and kills. It prints {@code try ID} before a transaction and {@code ack ID
 * AMOUNT} after its commit returned. Each line is written before the next transaction starts. The process ends when its
 * standard input ends, so it does not outlive the test.
 */
public final class TpcbProcess {

    private TpcbProcess() {}

    /** Arguments: the URL, the first id, the seed, and optionally {@code create} to create the tables first. */
    public static void main(String[] args) throws Exception {
        PrintStream out = new PrintStream(
                new java.io.FileOutputStream(java.io.FileDescriptor.out), false, StandardCharsets.UTF_8);
        try (TpcbLoad load =
                new TpcbLoad(args[0], new CommitLedger(), Long.parseLong(args[1]), Long.parseLong(args[2]))) {
            if (args.length > 3 && args[3].equals("create")) {
                try (Connection connection = load.connection()) {
                    TpcbSchema.create(connection);
                    TpcbSchema.split(connection);
                }
            }
            load.listen(id -> print(out, "try " + id), (id, amount) -> print(out, "ack " + id + " " + amount));
            load.start();
            while (System.in.read() >= 0) {
                // The input has no meaning. The process continues until it ends.
            }
            load.stop();
        }
    }

    /** Writes the line with one call, so that lines of several clients do not mix. */
    private static synchronized void print(PrintStream out, String line) {
        byte[] bytes = (line + "\n").getBytes(StandardCharsets.UTF_8);
        out.write(bytes, 0, bytes.length);
        out.flush();
    }
}
