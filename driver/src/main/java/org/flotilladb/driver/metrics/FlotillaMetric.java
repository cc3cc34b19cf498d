package org.flotilladb.driver.metrics;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.engine.SqlCounters;
import org.flotilladb.engine.SqlCounters.SqlEvent;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.flotilladb.proto.NodeStatusResponse;

/** Each definition determines a metric for Prometheus, JMX and Micrometer, its rows in {@code FLOTILLA_STATUS()}, and its line in docs/reference.md. */
public record FlotillaMetric(
        MetricScope scope,
        boolean isCounter,
        String name,
        MetricUnit unit,
        String help,
        String label,
        List<MetricSeries> series) {
    /** The value of a series that does not exist at the moment. */
    public static final long ABSENT = Long.MIN_VALUE;

    /** Where the values come from. */
    public enum MetricScope {
        /** The sessions of a process, with or without a node. */
        PROCESS,
        NODE,
        /** A node gathers them on demand, which takes requests. So the status omits them. */
        SURVEY
    }

    /** The unit of a value in the status and in JMX. Prometheus and Micrometer get the base unit. */
    public enum MetricUnit {
        NONE("", 1),
        BYTES("bytes", 1),
        SECONDS("seconds", 1),
        MILLISECONDS("seconds", 1e3),
        MICROSECONDS("seconds", 1e6);

        private final String base;
        private final double perBase;

        MetricUnit(String base, double perBase) {
            this.base = base;
            this.perBase = perBase;
        }

        public String base() {
            return base;
        }

        public double toBase(long value) {
            return value == ABSENT ? Double.NaN : value == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : value / perBase;
        }
    }

    /** @param key the name in the status and in JMX */
    public record MetricSeries(String key, String labelValue, ToLongFunction<NodeStatusResponse> reader) {}

    private static final MetricScope PROCESS = MetricScope.PROCESS;
    private static final MetricScope NODE = MetricScope.NODE;
    private static final MetricScope SURVEY = MetricScope.SURVEY;
    private static final MetricUnit NONE = MetricUnit.NONE;
    private static final MetricUnit BYTES = MetricUnit.BYTES;
    private static final MetricUnit MS = MetricUnit.MILLISECONDS;
    private static final MetricUnit US = MetricUnit.MICROSECONDS;

    public static final List<FlotillaMetric> ALL = List.of(
            gauge(NODE, "regions", NONE, "Replicas on the node").of("regions", NodeStatusResponse::getRegions),
            gauge(NODE, "leaders", NONE, "Replicas that lead their Region")
                    .of("leaders", NodeStatusResponse::getLeaders),
            counter(NODE, "syncs", NONE, "Fsyncs of the log").of("syncs", NodeStatusResponse::getLogSyncs),
            gauge(NODE, "sync.duration", US, "Mean duration of the last fsyncs")
                    .of("sync_us", NodeStatusResponse::getLogSyncUs),
            counter(NODE, "log.entries", NONE, "Entries that leaders on the node have added to Raft logs")
                    .of("log_entries", NodeStatusResponse::getLogEntries),
            counter(NODE, "messages.sent", NONE, "Messages to other nodes")
                    .of("messages_sent", NodeStatusResponse::getMessagesSent),
            counter(NODE, "requests", NONE, "Requests of clients and other nodes")
                    .of("requests", NodeStatusResponse::getRequests),
            counter(NODE, "node.commits", NONE, "Commits in one Region or in bulk, and in several Regions")
                    .by("phases", "one", "one_phase_commits", NodeStatusResponse::getOnePhaseCommits)
                    .by("phases", "two", "two_phase_commits", NodeStatusResponse::getTwoPhaseCommits),
            counter(NODE, "old.versions.removed", NONE, "Versions of rows that garbage collection has removed")
                    .of("old_versions_removed", NodeStatusResponse::getOldVersionsRemoved),
            counter(NODE, "dropped.ranges.removed", NONE, "Dropped tables and indexes that it has removed")
                    .of("dropped_ranges_removed", NodeStatusResponse::getDroppedRangesRemoved),
            counter(
                            NODE,
                            "reads",
                            NONE,
                            "Reads of the newest rows at the leader and at another replica, of older rows where they are allowed, and at a timestamp at another replica and at the leader")
                    .by("kind", "newest_leader", "reads_newest_leader", NodeStatusResponse::getNewestReadsAtLeaders)
                    .by("kind", "newest_replica", "reads_newest_replica", NodeStatusResponse::getNewestReadsAtReplicas)
                    .by("kind", "stale", "reads_stale", NodeStatusResponse::getStaleReads)
                    .by("kind", "closed", "reads_closed", NodeStatusResponse::getClosedReads)
                    .by("kind", "timestamp", "reads_timestamp", NodeStatusResponse::getTimestampReads),
            counter(NODE, "reads.of.several.regions", NONE, "Reads of the newest rows that needed several Regions")
                    .of("reads_newest_several_regions", NodeStatusResponse::getNewestReadsOfSeveralRegions),
            counter(NODE, "remote.queries", NONE, "Queries of the node's process that needed a timestamp")
                    .byEach(
                            "reason",
                            RemoteReadReason.values(),
                            "remote_queries_",
                            key -> status -> status.getRemoteQueriesOrDefault(key, 0)),
            counter(NODE, "lease.holder.wait", MS, "Time that commits waited for replicas that serve reads")
                    .of("lease_holder_wait_ms", NodeStatusResponse::getLeaseHolderWaitMs),
            gauge(
                            NODE,
                            "leases.suspended",
                            NONE,
                            "1 while the node must read at the leader, because it has delayed commits")
                    .of("leases_suspended"),
            gauge(NODE, "transactions.waiting", NONE, "Transactions that wait for a lock")
                    .of("transactions_waiting", NodeStatusResponse::getTransactionsWaiting),
            gauge(NODE, "sessions", NONE, "Sessions that the node runs for clients")
                    .of("sessions", NodeStatusResponse::getSessions),
            counter(NODE, "session.requests", NONE, "Requests of these sessions")
                    .of("session_requests", NodeStatusResponse::getSessionRequests),
            gauge(NODE, "row.blocks", BYTES, "Heap for the row cache. Near its limit, a larger one may speed up reads")
                    .of("row_blocks_bytes", NodeStatusResponse::getRowBlocksBytes),
            gauge(NODE, "row.blocks.max", BYTES, "Limit of the row cache").of("row_blocks_max_bytes"),
            gauge(NODE, "key.filters", BYTES, "Heap for the filters that speed up inserts with random keys")
                    .of("key_filters_bytes"),
            gauge(NODE, "file.cache", BYTES, "Memory outside the heap for parts of the data files")
                    .of("file_cache_bytes"),
            gauge(NODE, "write.buffers", BYTES, "Memory outside the heap for rows that are not in such files yet")
                    .of("write_buffers_bytes"),
            counter(NODE, "process.cpu", MS, "Processor time of the process")
                    .of("process_cpu_ms", NodeStatusResponse::getProcessCpuMs),
            counter(NODE, "compiler", MS, "Time of its JIT compilers")
                    .of("compiler_ms", NodeStatusResponse::getCompilerMs),
            gauge(NODE, "heap.used", BYTES, "Used heap, with garbage")
                    .of("heap_used_bytes", NodeStatusResponse::getHeapUsedBytes),
            gauge(NODE, "heap.max", BYTES, "Largest size of the heap").of("heap_max_bytes"),
            counter(NODE, "lock.waits", NONE, "Requests that have waited for the lock of another transaction")
                    .of("lock_waits"),
            counter(NODE, "deadlocks", NONE, "Transactions that were rolled back to end a deadlock")
                    .of("deadlocks"),
            gauge(
                            NODE,
                            "replication.lag.entries",
                            NONE,
                            "Most log entries that a replica has not confirmed to a leader on the node")
                    .of("replication_lag_entries"),
            gauge(NODE, "majority.silence", MS, "Time since the node has last reached a majority; normally below 2 s")
                    .of("majority_silence_ms", NodeStatusResponse::getPlacementSilentMs),
            gauge(NODE, "nodes.missing", NONE, "Other nodes that do not answer")
                    .of("nodes_missing", NodeStatusResponse::getMissingNodesCount),
            gauge(
                            NODE,
                            "certificate.validity",
                            MetricUnit.SECONDS,
                            "Time until the first certificate of the node expires")
                    .of("certificate_validity_seconds"),
            counter(PROCESS, "statements", NONE, "Statements, and commits through JDBC")
                    .byEach("kind", StatementKind.values(), "statements_", FlotillaMetric::named),
            counter(PROCESS, "statement.time", US, "Their total duration")
                    .byEach("kind", StatementKind.values(), "statement_us_", FlotillaMetric::named),
            counter(PROCESS, "commits", NONE, "Transactions of sessions that have committed writes")
                    .of(key(SqlEvent.COMMIT)),
            counter(
                            PROCESS,
                            "conflicts",
                            NONE,
                            "Statements and commits that have failed because of a conflict or a deadlock")
                    .of(key(SqlEvent.CONFLICT)),
            counter(PROCESS, "lock.timeouts", NONE, "Statements that have waited too long for a lock")
                    .of(key(SqlEvent.LOCK_TIMEOUT)),
            counter(PROCESS, "errors", NONE, "Statements and commits with other errors")
                    .of(key(SqlEvent.ERROR)),
            counter(PROCESS, "retries", NONE, "Statements that the driver has repeated after a conflict")
                    .of(key(SqlEvent.RETRY)),
            counter(PROCESS, "slow.statements", NONE, "Statements that have reached SLOW_STATEMENT_MS")
                    .of(key(SqlEvent.SLOW_STATEMENT)),
            counter(PROCESS, "local.queries", NONE, "Queries that needed no request")
                    .of("local_queries"),
            counter(PROCESS, "full.heaps", NONE, "Times that the Java heap was found full")
                    .of("full_heaps"),
            counter(
                            PROCESS,
                            "thread.errors",
                            NONE,
                            "Errors of the JVM and stalls that have interrupted Flotilla's own work")
                    .of("thread_errors"),
            counter(PROCESS, "restarts", NONE, "Nodes and databases that were opened again after such an error")
                    .of("restarts"),
            gauge(SURVEY, "disk.available", BYTES, "Free space for the data directory")
                    .of("disk_available_bytes"),
            gauge(SURVEY, "disk.capacity", BYTES, "Size of its disk, or MAX_DISK_BYTES")
                    .of("disk_capacity_bytes"),
            gauge(SURVEY, "regions.incomplete", NONE, "Regions of the cluster without all their replicas")
                    .of("regions_incomplete"),
            gauge(SURVEY, "safe.point.age", MS, "Age of the oldest history that is kept")
                    .of("safe_point_age_ms"),
            gauge(
                            SURVEY,
                            "safe.point.held.back",
                            MS,
                            "How much more history than retention_ms a transaction or subscription keeps")
                    .of("safe_point_held_back_ms"),
            gauge(SURVEY, "jobs.unfinished", NONE, "Jobs of all databases that have not ended")
                    .of("jobs_unfinished"),
            gauge(SURVEY, "schedules.failed", NONE, "Scheduled statements whose last run has failed")
                    .of("schedules_failed"),
            gauge(SURVEY, "subscription.lag", MS, "How far the slowest subscription of changes is behind")
                    .of("subscription_lag_ms"),
            gauge(SURVEY, "backup.age", MS, "Longest time since the last backup of a database with a schedule")
                    .of("backup_age_ms"),
            gauge(
                            SURVEY,
                            "backup.log.lag",
                            MS,
                            "Longest time whose commits the log of a backup schedule has not stored. Infinite if a total loss would cost everything")
                    .of("backup_log_lag_ms"),
            gauge(
                            SURVEY,
                            "backups.failed",
                            NONE,
                            "Databases whose recent commits a start without data would not restore")
                    .of("backups_failed"));

    private static FlotillaMetric gauge(MetricScope scope, String name, MetricUnit unit, String help) {
        return new FlotillaMetric(scope, false, "flotilla." + name, unit, help, "", List.of());
    }

    private static FlotillaMetric counter(MetricScope scope, String name, MetricUnit unit, String help) {
        return new FlotillaMetric(scope, true, "flotilla." + name, unit, help, "", List.of());
    }

    private FlotillaMetric of(String key) {
        return of(key, named(key));
    }

    private FlotillaMetric of(String key, ToLongFunction<NodeStatusResponse> reader) {
        return by("", "", key, reader);
    }

    private FlotillaMetric by(String labelName, String value, String key, ToLongFunction<NodeStatusResponse> reader) {
        List<MetricSeries> all = Stream.concat(series.stream(), Stream.of(new MetricSeries(key, value, reader)))
                .toList();
        return new FlotillaMetric(scope, isCounter, name, unit, help, labelName, all);
    }

    private FlotillaMetric byEach(
            String labelName,
            Enum<?>[] values,
            String prefix,
            Function<String, ToLongFunction<NodeStatusResponse>> readers) {
        FlotillaMetric metric = this;
        for (Enum<?> value : values) {
            metric = metric.by(labelName, lower(value), prefix + lower(value), readers.apply(prefix + lower(value)));
        }
        return metric;
    }

    private static ToLongFunction<NodeStatusResponse> named(String key) {
        return status -> status.getCountersOrDefault(key, ABSENT);
    }

    static String lower(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private static String key(SqlEvent event) {
        return switch (event) {
            case COMMIT -> "commits";
            case ERROR -> "errors";
            case CONFLICT -> "conflicts";
            case LOCK_TIMEOUT -> "lock_timeouts";
            case RETRY -> "retries";
            case SLOW_STATEMENT -> "slow_statements";
        };
    }

    /** The values of the scope {@code PROCESS}, by their keys. */
    public static Map<String, Long> ofProcess() {
        Map<String, Long> values = new HashMap<>();
        values.put("full_heaps", Mishaps.fullHeaps());
        values.put("thread_errors", Mishaps.errors());
        values.put("restarts", Mishaps.restarts());
        for (StatementKind kind : StatementKind.values()) {
            SqlCounters.Durations durations = SqlCounters.durations(kind);
            values.put("statements_" + lower(kind), durations.count());
            values.put("statement_us_" + lower(kind), durations.totalNs() / 1000);
        }
        Stream.of(SqlEvent.values()).forEach(event -> values.put(key(event), event.total()));
        values.put("local_queries", SqlCounters.localQueries());
        return values;
    }

    /** Micrometer's registry for Prometheus derives the same name. */
    public String prometheusName() {
        return name.replace('.', '_') + (unit.base.isEmpty() ? "" : "_" + unit.base) + (isCounter ? "_total" : "");
    }
}
