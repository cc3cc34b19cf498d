package org.flotilladb.server.cli.certs;

import java.io.File;
import java.net.IDN;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.flotilladb.server.cli.common.UsageException;

/**
 * A certificate that a cluster needs, and its place. Immutable.
 *
 * @param owner the machine or the user, as the command line names it
 * @param directory name of the directory for the certificate and its key
 * @param fileName name of both files, without the extension
 * @param commonName common name of the subject
 * @param hosts names and addresses at which the node is reached; empty for a user
 */
public record CertificateRequest(
        String owner, String directory, String fileName, String commonName, List<String> hosts) {

    /** Nodes recognize one another by this common name, so no user may have it. */
    private static final String NODE = "node";
    /** RFC 5280 limits common names to this length. */
    private static final int MAX_COMMON_NAME = 64;

    private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", HostNames.normalize("::1"));

    public CertificateRequest {
        hosts = List.copyOf(hosts);
        // Windows refuses the characters of an IPv6 address or a wildcard in the name of a directory.
        directory = File.separatorChar == '/' ? directory : directory.replaceAll("[:*?\"<>|]", "_");
    }

    /**
     * Requests a certificate for a node.
     *
     * @param names the names and addresses of the node, separated by commas
     */
    public static CertificateRequest forNode(String names) {
        Set<String> hosts = new LinkedHashSet<>();
        for (String name : names.split(",", -1)) {
            hosts.add(HostNames.normalize(name.strip()));
        }
        String first = hosts.iterator().next();
        hosts.addAll(LOOPBACK);
        String directory = directory(names.split(",", -1)[0].strip(), first);
        return new CertificateRequest(directory, directory, NODE, NODE, new ArrayList<>(hosts));
    }

    /** Names the directory in the form in which the user wrote the first name or address. */
    private static String directory(String written, String normalized) {
        if (HostNames.isAddress(normalized)) {
            return written.replaceAll("[\\[\\]]", "").toLowerCase(Locale.ROOT);
        }
        boolean ascii = written.chars().allMatch(character -> character < 128);
        return ascii ? normalized : IDN.toUnicode(normalized, IDN.ALLOW_UNASSIGNED);
    }

    public static CertificateRequest forUser(String user) {
        if (user.isBlank()
                || user.length() > MAX_COMMON_NAME
                || user.chars().anyMatch(CertificateRequest::isUnusable)) {
            throw new UsageException("--user wants a name of 1 to " + MAX_COMMON_NAME
                    + " characters without slashes and control characters, but got '" + user + "'");
        }
        if (user.equalsIgnoreCase(NODE)) {
            throw new UsageException("--user cannot be '" + user + "': this name is reserved for nodes");
        }
        return new CertificateRequest(user, "client-" + user, "client", user, List.of());
    }

    /** The name of the user is a part of a file name. */
    private static boolean isUnusable(int character) {
        return character == '/' || character == '\\' || Character.isISOControl(character);
    }

    public boolean isNode() {
        return !hosts.isEmpty();
    }
}
