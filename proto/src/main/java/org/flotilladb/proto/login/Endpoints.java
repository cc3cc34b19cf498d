package org.flotilladb.proto.login;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;

/** The two addresses of a connection, as one of its sides sees them. Immutable. */
public record Endpoints(InetSocketAddress own, InetSocketAddress other) {
    private static final List<Path> TABLES = List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"));

    /** A table may skip a row while other sockets close. */
    private static final int READINGS = 3;

    private static final int LOCAL = 1;
    private static final int REMOTE = 2;
    private static final int ACCOUNT = 7;
    private static final int INODE = 9;

    /** The account of the operating system that has the other end of a connection. */
    public enum Owner {
        /** The account of this process. */
        SAME,
        /** The superuser, if this process has another account. */
        ROOT,
        /** Any other account. */
        OTHER,
        /** The system is not Linux, or the other end is in another network, such as that of a container. */
        UNKNOWN
    }

    /** Equal to the other side's {@link #inward} exactly if no program is between the two. */
    String outward() {
        return text(own) + " " + text(other);
    }

    String inward() {
        return text(other) + " " + text(own);
    }

    private static String text(InetSocketAddress address) {
        return address.getAddress().getHostAddress() + ":" + address.getPort();
    }

    /** Asks the kernel, which takes some milliseconds. */
    public Owner owner() {
        try {
            for (int i = 0; i < READINGS; i++) {
                String[] ours = row(own, other);
                String[] theirs = ours == null ? null : row(other, own);
                if (theirs != null) {
                    return owner(ours, theirs);
                }
            }
        } catch (IOException e) {
            // The tables may be hidden from this process.
        }
        return Owner.UNKNOWN;
    }

    private static Owner owner(String[] ours, String[] theirs) {
        if (theirs[INODE].equals("0")) {
            // A socket that its process has closed may show the account of root.
            return Owner.OTHER;
        }
        return theirs[ACCOUNT].equals(ours[ACCOUNT])
                ? Owner.SAME
                : theirs[ACCOUNT].equals("0") ? Owner.ROOT : Owner.OTHER;
    }

    /** Returns the columns of a socket, or null. */
    private static String[] row(InetSocketAddress local, InetSocketAddress remote) throws IOException {
        String port = ":%04X ".formatted(local.getPort());
        for (Path table : TABLES) {
            try (BufferedReader rows = Files.newBufferedReader(table)) {
                for (String row = rows.readLine(); row != null; row = rows.readLine()) {
                    String[] columns = row.contains(port) ? row.strip().split(" +", -1) : null;
                    if (columns != null
                            && address(columns[LOCAL]).equals(local)
                            && address(columns[REMOTE]).equals(remote)) {
                        return columns;
                    }
                }
            } catch (NoSuchFileException e) {
                // Another system, or a kernel without IPv6.
            }
        }
        return null;
    }

    /** The kernel prints each four bytes of an address as a number. */
    private static InetSocketAddress address(String text) throws IOException {
        int colon = text.indexOf(':');
        ByteBuffer bytes = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < colon; at += 2 * Integer.BYTES) {
            bytes.putInt(HexFormat.fromHexDigits(text, at, at + 2 * Integer.BYTES));
        }
        return new InetSocketAddress(
                InetAddress.getByAddress(bytes.array()), HexFormat.fromHexDigits(text, colon + 1, text.length()));
    }
}
