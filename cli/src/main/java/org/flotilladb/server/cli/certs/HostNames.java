package org.flotilladb.server.cli.certs;

import java.net.IDN;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.UsageException;

/** Converts names and addresses of machines to the form that certificates contain. It never asks a name service. */
final class HostNames {
    private static final int MAX_LENGTH = 253;
    private static final String BYTE = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final Pattern IPV4 = Pattern.compile(BYTE + "(\\." + BYTE + "){3}");
    /** A name whose last part is a number would be read as an IPv4 address. */
    private static final Pattern NUMERIC_END = Pattern.compile("(.*\\.)?\\d+");

    private HostNames() {}

    /** Returns an address in the form of {@link InetAddress#getHostAddress()}, or a name in lower case and ASCII. */
    static String normalize(String host) {
        String result = host.contains(":") ? ipv6(host) : IPV4.matcher(host).matches() ? host : name(host);
        if (result == null) {
            throw new UsageException("'" + host + "' is neither a host name nor an IP address; give the names and"
                    + " addresses of a node without ports, for example db1.example.com,10.0.0.5");
        }
        return result;
    }

    /** Distinguishes the results of {@link #normalize}. */
    static boolean isAddress(String normalized) {
        return normalized.contains(":") || IPV4.matcher(normalized).matches();
    }

    private static String ipv6(String host) {
        String literal = host.startsWith("[") ? host : "[" + host + "]";
        if (host.contains("%")) {
            // A zone, as in fe80::1%eth0, has a meaning on one machine only.
            return null;
        }
        try {
            // In brackets, the JDK accepts only an address and does not look up a name.
            return InetAddress.getByName(literal).getHostAddress();
        } catch (UnknownHostException e) {
            return null;
        }
    }

    private static String name(String host) {
        try {
            String name = IDN.toASCII(host, IDN.USE_STD3_ASCII_RULES | IDN.ALLOW_UNASSIGNED)
                    .toLowerCase(Locale.ROOT)
                    .replaceFirst("\\.$", "");
            boolean valid = !name.isEmpty()
                    && name.length() <= MAX_LENGTH
                    && !NUMERIC_END.matcher(name).matches();
            return valid ? name : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
