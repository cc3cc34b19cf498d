package org.flotilladb.sqltests.life;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** What a platform gives to one instance: a network namespace with an address, and a disk that is lost with it. */
final class Machine {
    /** The bridge between the machines, in the namespace of the story. */
    static final String GATEWAY = "10.77.0.1";

    static final int HTTP_PORT = 7412;

    private static final int PROBE_MS = 3000;
    private static final long LEFT_BYTES = 100 << 20;

    private final int number;
    private final Path disk;

    static void connectAll() throws IOException, InterruptedException {
        run("mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns && ip link set lo up"
                + " && ip link add hub address 02:00:00:00:00:01 type bridge && ip address add " + GATEWAY
                + "/24 dev hub && ip link set hub up");
    }

    /** Runs fixed shell commands, with further arguments as $1 and so on. */
    static void run(String commands, Object... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", commands, "sh").redirectErrorStream(true);
        List.of(arguments).forEach(argument -> builder.command().add(argument.toString()));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(commands + ": " + output);
        }
    }

    Machine(Path folder, int number) throws IOException, InterruptedException {
        this.number = number;
        this.disk = Files.createDirectory(folder.resolve("disk" + number));
        run(
                "mount -t tmpfs -o size=2g tmpfs \"$3\" && ip netns add $1 && ip link add $1 type veth peer name eth0 netns $1"
                        + " && ip link set $1 master hub up && ip -n $1 address add $2/24 dev eth0"
                        + " && ip -n $1 link set eth0 up && ip -n $1 link set lo up",
                this,
                address(),
                disk);
    }

    String address() {
        return "10.77.0." + (10 + number);
    }

    Path disk() {
        return disk;
    }

    /** Without its link, the machine loses each packet silently. */
    void setLinked(boolean isLinked) throws IOException, InterruptedException {
        run("ip link set $1 " + (isLinked ? "master hub" : "nomaster"), this);
    }

    /** Another program leaves less than the reserve of a node. */
    void setFull(boolean isFull) throws IOException, InterruptedException {
        Path filler = disk.resolve("filler");
        if (isFull) {
            run("fallocate -l $1 \"$2\"", Files.getFileStore(disk).getUsableSpace() - LEFT_BYTES, filler);
        } else {
            Files.delete(filler);
        }
    }

    /** Returns an empty text for a success, otherwise the reason. */
    String probe(String path) {
        try {
            HttpURLConnection http = (HttpURLConnection) URI.create("http://" + address() + ":" + HTTP_PORT + path)
                    .toURL()
                    .openConnection(Proxy.NO_PROXY);
            http.setConnectTimeout(PROBE_MS);
            http.setReadTimeout(PROBE_MS);
            try (var body = http.getResponseCode() == 200 ? http.getInputStream() : http.getErrorStream()) {
                return http.getResponseCode() == 200
                        ? ""
                        : "503 " + new String(body.readAllBytes(), StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            return e.toString();
        }
    }

    void destroy() throws IOException, InterruptedException {
        run("ip link delete $1 && ip netns delete $1 && umount \"$2\"", this, disk);
    }

    /** The name of its namespace and of its link. */
    @Override
    public String toString() {
        return "m" + number;
    }
}
