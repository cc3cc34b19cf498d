package org.flotilladb.base;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The S3 server of SeaweedFS on the loopback address, with one bucket that has room for over 3 GB. It checks signatures. Tests that use it
 * have the tag {@code buckets}, because {@code weed} must be on the PATH.
 */
public final class S3Server implements AutoCloseable {
    private static final String BUCKET = "backups";
    private static final String KEY_ID = "flotilla";
    private static final String SECRET = "secret/for+tests";
    private static final long MAX_START_NS = TimeUnit.MINUTES.toNanos(3);

    private final Map<String, Integer> ports = new HashMap<>();
    private final String host;
    private final Process process;

    /** Returns when the bucket accepts writes. The directory receives the data and {@code weed.log}. */
    public S3Server(Path directory) throws IOException {
        this(directory, "127.0.0.1");
    }

    /** @param host an address in a network namespace of the test, for clients in further ones */
    public S3Server(Path directory, String host) throws IOException {
        this.host = host;
        Files.createDirectories(directory);
        // Without the action Admin, a write does not create a missing bucket.
        Files.writeString(directory.resolve("s3.json"), """
                {"identities": [{"name": "tests", "actions": ["Read", "Write", "List"],
                  "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
                """.formatted(KEY_ID, SECRET));
        List<String> command = new ArrayList<>(List.of(
                "weed",
                "-logtostderr",
                "server",
                "-dir=.",
                "-ip=" + host,
                "-ip.bind=" + host,
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=32",
                "-filer",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0"));
        for (String service : List.of("master", "volume", "filer", "s3")) {
            ports.put(service, ReservedPorts.port());
            command.add("-" + service + ".port=" + ports.get(service));
            int grpcPort = ReservedPorts.port();
            command.add("-" + service + ".port.grpc=" + grpcPort);
            // No option moves this socket into the directory.
            Path.of("/tmp/seaweedfs-" + service + "-grpc-" + grpcPort + ".sock")
                    .toFile()
                    .deleteOnExit();
        }
        Path log = directory.resolve("weed.log");
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        await("GET", url("s3") + "/status", log);
        await("POST", url("filer") + "/buckets/" + BUCKET + "/", log);
        await("GET", url("master") + "/dir/assign?collection=" + BUCKET, log);
    }

    /** The variables for a process that uses the bucket. They also hide those of the developer. */
    public Map<String, String> environment() {
        return Map.of(
                "AWS_ACCESS_KEY_ID",
                KEY_ID,
                "AWS_SECRET_ACCESS_KEY",
                SECRET,
                "AWS_SESSION_TOKEN",
                "",
                "AWS_REGION",
                "us-east-1",
                "AWS_ENDPOINT_URL",
                url("s3"),
                "AWS_ENDPOINT_URL_S3",
                "");
    }

    public int port() {
        return ports.get("s3");
    }

    public String location(String prefix) {
        return "s3://" + BUCKET + "/" + prefix;
    }

    private String url(String service) {
        return "http://" + host + ":" + ports.get(service);
    }

    private void await(String method, String url, Path log) throws IOException {
        long startNs = System.nanoTime();
        while (!succeeds(method, url)) {
            if (!process.isAlive() || System.nanoTime() - startNs > MAX_START_NS) {
                close();
                throw new IOException("SeaweedFS does not answer " + url + ":\n" + Files.readString(log));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
    }

    private static boolean succeeds(String method, String url) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(url).toURL().openConnection();
        try {
            connection.setRequestMethod(method);
            connection.setReadTimeout(30_000);
            return connection.getResponseCode() / 100 == 2;
        } catch (IOException e) {
            return false;
        } finally {
            connection.disconnect();
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
