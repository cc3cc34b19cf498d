package org.flotilladb.server.cli;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.flotilladb.server.cli.certs.CertificateRequest;
import org.flotilladb.server.cli.certs.ClusterCertificates;
import org.flotilladb.server.cli.common.UsageException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code certs} creates the certificates of a cluster for its nodes and applications. */
@Command(
        name = "certs",
        description = "Create the TLS certificates of a cluster: a certificate authority in DIR, and a directory for"
                + " each node and for a user.",
        footer = {
            "",
            "Three nodes, each with a name and an address:",
            "  flotilla certs certs db1.example.com,10.0.0.1 db2.example.com,10.0.0.2 db3.example.com,10.0.0.3",
            "A certificate for the applications of another user:",
            "  flotilla certs certs --user REPORTS",
            "Existing files are kept. --renew replaces those of each HOST and of the user, which is SA without --user.",
            "Give a node all its names and addresses again, because the new certificate has only these."
        })
final class CertsCommand implements Callable<Integer> {
    private static final int MAX_DAYS = 3650;

    @Parameters(index = "0", paramLabel = "DIR", description = "Directory for the certificates.")
    private Path directory;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "HOST",
            description = "The names and addresses of one node, separated by commas.")
    private List<String> hosts = List.of();

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "User whose applications get a certificate (default: ${DEFAULT-VALUE}).")
    private String user = "SA";

    @Option(
            names = "--days",
            paramLabel = "N",
            description = "Days for which new certificates are valid (default: ${DEFAULT-VALUE}).")
    private int days = 365;

    @Option(
            names = "--renew",
            description = "Replace existing certificates and their keys. The certificate authority stays the same.")
    private boolean renew;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        if (days < 1 || days > MAX_DAYS) {
            throw new UsageException("--days wants a number from 1 to " + MAX_DAYS + ", but got " + days);
        }
        List<CertificateRequest> requests = new ArrayList<>();
        hosts.forEach(host -> requests.add(CertificateRequest.forNode(host)));
        requests.add(CertificateRequest.forUser(user));
        Set<String> directories = new HashSet<>();
        for (CertificateRequest request : requests) {
            if (!directories.add(request.directory())) {
                throw new UsageException("two certificates would be in the directory " + request.directory()
                        + ": separate the names and addresses of one node by commas");
            }
        }
        print(new ClusterCertificates(directory, Clock.systemUTC()).issue(requests, days, renew));
        return 0;
    }

    private void print(List<ClusterCertificates.Result> results) {
        PrintWriter out = spec.commandLine().getOut();
        for (ClusterCertificates.Result result : results) {
            CertificateRequest request = result.request();
            if (result.created() && result.existed()) {
                out.println("Renewed " + result.directory()
                        + (request.isNode() ? " for " + String.join(",", request.hosts()) : "") + ", valid until "
                        + date(result.validUntil()) + ". Copy its files over the old ones, which needs no restart.");
                continue;
            }
            out.println((result.created() ? "Created " : "Kept ") + result.directory() + ", valid until "
                    + date(result.validUntil()) + ". Copy it to "
                    + (request.isNode()
                            ? request.owner() + " and start the node with: --certs DIR"
                            : "the applications of " + request.owner() + " and add to their URL: ;CERTS=DIR"));
        }
        out.println("Applications without a certificate need only " + directory.resolve("ca.crt")
                + ". Add to their URL: ;CA=FILE");
        out.println("Keep " + directory.resolve("ca.key")
                + " secret, and do not copy it to these machines: it signs certificates for every node and user.");
    }

    private static String date(Instant instant) {
        return instant.atOffset(ZoneOffset.UTC).toLocalDate().toString();
    }
}
