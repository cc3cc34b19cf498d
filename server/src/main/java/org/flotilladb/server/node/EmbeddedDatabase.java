package org.flotilladb.server.node;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.driver.DirectoryGuests;
import org.flotilladb.driver.cluster.NodeStatusRows;
import org.flotilladb.driver.keyspace.ClusterInstances;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.driver.metrics.MetricSource;
import org.flotilladb.driver.metrics.MetricSources;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.server.node.join.StoreIdentity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An embedded database with one or more Stores. It continues while a majority of its Stores runs, and reports the
 * others as warnings. One thread adds the parts before {@link #start}.
 */
final class EmbeddedDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedDatabase.class);
    /** Longer than a transaction repeats its commit and then asks for its outcome. */
    private static final long LAST_REQUESTS_NS = 60_000_000_000L;

    /** After so many, the timers have begun the elections anyway. */
    private static final int MAX_ELECTION_POLLS = 500;

    private static final long ELECTION_POLL_NS = 2_000_000;

    private final String name;
    private final Path path;
    private final List<String> addresses;
    private final SystemClock clock = new SystemClock();
    private final ThreadScheduler scheduler;
    private final ThreadScheduler background;
    private final ThreadScheduler compactions;
    private final ThreadScheduler runWriters;
    private final ThreadScheduler syncs;
    private final LocalTransport transport = new LocalTransport(null);
    private final TreeMap<String, Store> stores = new TreeMap<>();
    /** The Stores that do not run, by their address. */
    private final ConcurrentSkipListMap<String, Lost> lost = new ConcurrentSkipListMap<>();

    /** Whether the database was created, so that its directory must contain it at the next start. */
    private volatile boolean holdsData;

    private final NodeParts parts = new NodeParts();
    /** The directories that belong to a Store. */
    private final List<DataDirectory> directories = new ArrayList<>();
    /** The Stores with an empty directory, by their address. */
    private final TreeMap<String, Lost> empty = new TreeMap<>();

    /** Null before {@link #start}. */
    private volatile TransactionClient client;

    /** It exists in advance, because a full heap may be the reason for the stop. */
    private final AutoCloseable stopStores = this::stopStores;

    private boolean isClosing;
    private boolean isForWarmUp;

    /** Null without AUTO_SERVER. */
    private GuestPorts ports;

    private record Lost(String what, RuntimeException cause) {}

    /**
     * @param path the directory of the database; null for one in memory
     * @param addresses the addresses of all Stores
     */
    EmbeddedDatabase(String name, Path path, List<String> addresses) {
        this.name = name;
        this.path = path;
        this.addresses = addresses;
        this.scheduler = new ThreadScheduler(name, 1);
        this.background = new ThreadScheduler(name + "-background", 1);
        this.compactions = new ThreadScheduler(name + "-compaction", 1);
        this.runWriters = new ThreadScheduler(name + "-runs", addresses.size());
        this.syncs = new ThreadScheduler(name + "-sync", CommitSettings.SYNC_THREADS * addresses.size());
    }

    /** Registers a part that closes with the database. Parts close in the reverse order. */
    <T extends AutoCloseable> T keep(T part) {
        return parts.keep(part);
    }

    /** The Stores that are added from now on commit like those of a node, and appear in no metrics. */
    void serveWarmUp() {
        isForWarmUp = true;
    }

    /** Lets other processes use the Stores that are added from now on. The caller has locked the directory. */
    void serve(DirectoryGuests guests) {
        ports = keep(new GuestPorts(path, guests, parts));
        ports.open(addresses);
    }

    /**
     * Checks that the directory belongs to this database. Stores in one process do not exchange handshakes, and two
     * copies of one Store would both vote.
     *
     * @throws StorageException REFUSED if the directory belongs to another database, or is a copy of a directory that
     *     was checked before
     */
    void checkIdentity(DataDirectory directory) {
        if (directory.storeId() == 0) {
            return;
        }
        for (DataDirectory other : directories) {
            if (directory.clusterId() != other.clusterId()) {
                throw new StorageException(
                        StorageException.Kind.REFUSED,
                        directory.path() + " belongs to another database than " + other.path()
                                + ": restore its own files, or empty it. The other Stores continue without it.");
            }
            if (directory.storeId() == other.storeId()) {
                throw new StorageException(
                        StorageException.Kind.REFUSED,
                        directory.path() + " and " + other.path() + " are copies of the same Store: restore the"
                                + " files of the one that was overwritten, or empty it. The other Stores continue"
                                + " without it.");
            }
        }
        directories.add(directory);
    }

    /** @param directory null for a Store in memory */
    void add(StoreSettings settings, LogStore logs, KvStore data, DataDirectory directory) {
        String address = settings.ownAddress();
        if (directory != null && directory.storeId() == 0 && isEmpty(logs)) {
            StorageException cause = new StorageException(
                    StorageException.Kind.REFUSED, "mount the disk with its files, or restore them.");
            empty.put(address, new Lost("has an empty directory", cause));
        }
        Store store = new Store(
                settings.withBackground(background)
                        .withCompactions(compactions)
                        .withRunWriters(runWriters)
                        .withCommits(commits()),
                clock,
                scheduler,
                SeededRandom.fromSystem(),
                transport,
                logs,
                data,
                known -> {
                    if (directory != null) {
                        holdsData = true;
                        StoreIdentity.keep(directory, known, settings.nodeAddresses());
                    }
                },
                cause -> lose(address, stopped(), cause));
        stores.put(address, store);
        transport.register(address, ports == null ? store : ports.serve(address, store));
    }

    private String stopped() {
        return path == null
                ? "has stopped. Its data were in memory, and end with the database"
                : "has stopped, and starts again when the database is closed and opened";
    }

    private CommitSettings commits() {
        int processors = Runtime.getRuntime().availableProcessors();
        if (isForWarmUp) {
            return CommitSettings.syncedBy(syncs, processors);
        } else if (addresses.size() > 1) {
            return path == null ? CommitSettings.IN_LOOP : CommitSettings.syncedBy(syncs, processors);
        }
        return path == null
                ? CommitSettings.inMemory(this::oldestReadTs)
                : CommitSettings.syncedByCallerOr(syncs, processors);
    }

    private long oldestReadTs() {
        TransactionClient only = client;
        return only == null ? 0 : only.oldestReadTs();
    }

    private static boolean isEmpty(LogStore logs) {
        LogStore.GroupState placement = logs.load(PlacementGroup.GROUP_ID);
        return placement == null || placement.lastIndex() == 0;
    }

    /** Records that a Store of this database cannot be opened. */
    void cannotOpen(String address, RuntimeException cause) {
        lose(address, "could not be opened", cause);
    }

    private void lose(String address, String what, RuntimeException cause) {
        lost.putIfAbsent(address, new Lost(what, cause));
        Error error = Mishaps.errorOf(cause);
        if (path != null && error != null) {
            // All Stores open again.
            parts.fail(error);
        }
        StorageException tooFew = failure();
        if (tooFew != null) {
            transport.end(tooFew.getMessage());
        } else if (parts.error() == null) {
            LOG.warn("{}", warning());
        }
    }

    /** @throws StorageException if a Store belongs to another database, or if the Stores are no majority */
    KeySpace start() {
        checkNotEmptied();
        for (ThreadScheduler each : List.of(scheduler, background, compactions, runWriters, syncs)) {
            each.onError(this::taskFailed);
        }
        stores.values().forEach(Store::start);
        for (Store store : stores.values()) {
            if (store.failure() instanceof StorageException refused
                    && refused.kind() == StorageException.Kind.REFUSED) {
                throw refused;
            }
        }
        StorageException tooFew = failure();
        if (tooFew != null) {
            throw tooFew;
        }
        if (path == null && addresses.size() > 1) {
            electFirstLeaders();
        }
        LocalNode local = addresses.size() == 1 ? stores.firstEntry().getValue() : null;
        client = new TransactionClient(
                ClientSettings.of(addresses),
                new ClientEnvironment(
                        clock, scheduler, SeededRandom.fromSystem(), transport, local, FailPoints.OFF, syncs));
        client.named("this process");
        RegionKeySpace.Location location = isForWarmUp
                ? RegionKeySpace.Location.WARM_UP
                : path == null
                        ? RegionKeySpace.Location.MEMORY
                        : ports == null ? RegionKeySpace.Location.DIRECTORY : RegionKeySpace.Location.SHARED_DIRECTORY;
        RegionKeySpace keySpace = new RegionKeySpace(
                client,
                location,
                this::status,
                this::failure,
                this::warning,
                new ClusterInstances(client, ports == null ? null : transport),
                this::closeUnderUsers);
        keySpace.setDirectory(path == null ? "" : path.toAbsolutePath().toString());
        if (!isForWarmUp) {
            stores.forEach((address, store) -> keep(MetricSources.add(new MetricSource(
                    // The Stores of all databases in memory have the same addresses.
                    path == null ? name + "/" + address : address,
                    () -> ProcessStatus.of(store),
                    values -> MetricSource.surveyCluster(keySpace, values)))::run));
        }
        if (path != null) {
            stores.values()
                    .forEach(store -> parts.expectProgress(
                            "The loop of a Store", () -> store.failure() == null ? store.ticks() : System.nanoTime()));
        }
        parts.started(error -> stores.forEach((address, store) -> {
            store.taskFailed(error);
            lose(address, stopped(), store.failure());
        }));
        return keySpace;
    }

    /** A stop would end a database in memory. So it only does without the task that has lacked memory. */
    private void taskFailed(Error error) {
        if (path != null || !(error instanceof OutOfMemoryError)) {
            parts.fail(error);
        }
    }

    /** The first Region exists only after the election of the Placement Driver, and the highest cluster version after that. */
    private void electFirstLeaders() {
        Store first = stores.firstEntry().getValue();
        for (int polls = 0;
                polls < MAX_ELECTION_POLLS
                        && (first.regionsAndLeaders()[1] == 0 || first.clusterVersion() < ClusterVersion.HIGHEST);
                polls++) {
            first.campaignInNewGroups();
            LockSupport.parkNanos(ELECTION_POLL_NS);
        }
    }

    /**
     * Rejects a majority of Stores with empty logs, which would create a new database. A Store records its identity
     * only after a majority has the first log entry, so a first start that was interrupted can be repeated.
     */
    private void checkNotEmptied() {
        if (directories.isEmpty()) {
            return;
        }
        TreeMap<String, Lost> gone = new TreeMap<>(lost);
        gone.putAll(empty);
        StorageException tooFew = failure(gone);
        if (tooFew != null) {
            throw tooFew;
        }
    }

    /** Returns the reason why the database serves no requests, or null. */
    private StorageException failure() {
        return failure(lost);
    }

    /** Returns the reason why the database serves no requests without these Stores, or null. */
    private StorageException failure(SortedMap<String, Lost> gone) {
        int left = addresses.size() - gone.size();
        if (left * 2 > addresses.size()) {
            return null;
        }
        RuntimeException first = gone.get(gone.firstKey()).cause;
        if (addresses.size() == 1 && first instanceof StorageException alone) {
            return alone;
        }
        return new StorageException(
                first instanceof StorageException storage ? storage.kind() : StorageException.Kind.IO,
                "Of the database's " + addresses.size() + " Stores " + (left == 0 ? "none" : left)
                        + (left > 1 ? " are" : " is") + " running, which is no majority. " + messages(gone),
                first);
    }

    /** Returns the failures of a database that still runs, or null. */
    private String warning() {
        TreeMap<String, Lost> all = absent();
        return all.isEmpty() || failure() != null
                ? null
                : "The database continues with " + (addresses.size() - all.size()) + " of its " + addresses.size()
                        + " Stores. " + messages(all);
    }

    /** Returns the Stores that do not run and those that the other Stores reject. */
    private TreeMap<String, Lost> absent() {
        TreeMap<String, Lost> all = new TreeMap<>(lost);
        stores.forEach((address, store) -> {
            if (store.refusal() != null) {
                StorageException cause = new StorageException(StorageException.Kind.REFUSED, store.refusal() + ".");
                all.putIfAbsent(address, new Lost("is rejected by the others", cause));
            }
        });
        return all;
    }

    private static String messages(Map<String, Lost> all) {
        return all.entrySet().stream()
                .map(each -> "The Store " + each.getKey() + " " + each.getValue().what + ": "
                        + each.getValue().cause.getMessage())
                .collect(Collectors.joining(" "));
    }

    private List<NodeCounter> status() {
        TreeMap<String, Lost> absent = absent();
        List<NodeCounter> lines = new ArrayList<>();
        for (String address : addresses) {
            Lost why = absent.get(address);
            if (why != null) {
                lines.add(new NodeCounter(address, "stopped", why.cause.getMessage()));
            } else {
                lines.addAll(NodeStatusRows.of(address, ProcessStatus.of(stores.get(address))));
            }
        }
        return lines;
    }

    /** Closes all parts. The data of each Store close before its log, and the directory is unlocked last. */
    void close() {
        try (scheduler) {
            closeStores();
        }
    }

    /**
     * Closes the database although statements may still run. If its Stores have failed, the scheduler continues for a
     * while: running statements repeat their requests and then receive the error.
     */
    private void closeUnderUsers() {
        boolean stopped = failure() != null;
        closeStores();
        if (stopped) {
            if (holdsData) {
                StoppedDirectories.add(path);
            }
            scheduler.schedule(LAST_REQUESTS_NS, scheduler::close);
        } else {
            scheduler.close();
        }
    }

    private void stopStores() {
        stores.values().forEach(Store::closeAndWait);
        background.close();
        compactions.close();
        runWriters.close();
        syncs.close();
    }

    private void closeStores() {
        if (!isClosing) {
            parts.keep(stopStores);
            isClosing = true;
        }
        parts.close();
    }
}
