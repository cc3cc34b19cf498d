package org.flotilladb.region.store.common;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.flotilladb.base.RowProgram;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.EphemeralLabel;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.StoreLabel;
import org.flotilladb.proto.WitnessLabel;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.store.blocks.BlockMemory;
import org.flotilladb.region.store.blocks.BlockSettings;

/** The settings of a Store. Immutable; the {@code with} methods return a changed copy. */
public final class StoreSettings implements Cloneable {
    private static final int DEFAULT_MAX_QUEUED = 20_000;
    private static final long DEFAULT_BLOCK_BYTES = 4L << 20;

    private final int nodeId;
    private final List<String> nodeAddresses;
    private final GroupSettings groups;
    private final boolean callerRuns;
    // The following fields change only while {@link #with} creates a copy.
    private LongSupplier usableBytes = () -> Long.MAX_VALUE;
    private long minUsableBytes;
    private long capacityBytes;
    private IntSupplier processorPercent = () -> -1;
    private LogSettings logs = LogSettings.DEFAULT;
    private MemberSettings members = MemberSettings.DEFAULT;
    private CheckSettings checks = CheckSettings.DEFAULT;
    private SplitSettings splits = SplitSettings.DEFAULT;
    private PlacementSettings placement = PlacementSettings.getDefaultInstance();
    private List<StoreLabel> labels = List.of();
    private BlockSettings blocks = BlockSettings.of(new BlockMemory(DEFAULT_BLOCK_BYTES));
    private StoreRole role = StoreRole.SERVER;
    private boolean foundedByAll;
    private boolean ephemeral;
    private int highestVersion = ClusterVersion.HIGHEST;
    private FailPoints failPoints = FailPoints.OFF;
    private Scheduler background;
    private Scheduler runWriters;
    private Scheduler compactions;
    private CommitSettings commits = CommitSettings.IN_LOOP;
    private RowProgram.Loader rowPrograms;

    private StoreSettings(int nodeId, List<String> nodeAddresses, GroupSettings groups, boolean callerRuns) {
        this.nodeId = nodeId;
        this.nodeAddresses = nodeAddresses;
        this.groups = groups;
        this.callerRuns = callerRuns;
    }

    /** Settings with the default limits. */
    public static StoreSettings of(int nodeId, List<String> nodeAddresses, GroupSettings groups, boolean callerRuns) {
        return new StoreSettings(nodeId, List.copyOf(nodeAddresses), groups, callerRuns);
    }

    private StoreSettings with(Consumer<StoreSettings> change) {
        try {
            StoreSettings copy = (StoreSettings) super.clone();
            change.accept(copy);
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * The same, with a separate scheduler for slow tasks. Without it the loop's scheduler runs them, and all Regions
     * wait in the meantime.
     */
    public StoreSettings withBackground(Scheduler other) {
        return with(copy -> copy.background = other);
    }

    /** The scheduler for slow tasks. */
    public Scheduler background(Scheduler otherwise) {
        return background == null ? otherwise : background;
    }

    /** The same with threads for the files of sorted runs. A Region waits for these, so they must not wait for slow tasks. */
    public StoreSettings withRunWriters(Scheduler other) {
        return with(copy -> copy.runWriters = other);
    }

    public Scheduler runWriters(Scheduler otherwise) {
        return runWriters == null ? background(otherwise) : runWriters;
    }

    /** The same with a thread that waits for compactions. One step can take minutes, and Raft snapshots would time out behind it. */
    public StoreSettings withCompactions(Scheduler other) {
        return with(copy -> copy.compactions = other);
    }

    public Scheduler compactions(Scheduler otherwise) {
        return compactions == null ? background(otherwise) : compactions;
    }

    /** The same for a Store that runs the programs of scans. */
    public StoreSettings withRowPrograms(RowProgram.Loader other) {
        return with(copy -> copy.rowPrograms = other);
    }

    /** Null if the Store runs no programs, and returns the rows of all scans. */
    public RowProgram.Loader rowPrograms() {
        return rowPrograms;
    }

    /** The same, with a limit for the free space on the disk. */
    public StoreSettings withDisk(LongSupplier usable, long minUsable) {
        return with(copy -> {
            copy.usableBytes = usable;
            copy.minUsableBytes = minUsable;
        });
    }

    /** The same, with the size of the disk; 0 if there is none or it is unknown. */
    public StoreSettings withCapacityBytes(long other) {
        return with(copy -> copy.capacityBytes = other);
    }

    public StoreSettings withProcessorPercent(IntSupplier other) {
        return with(copy -> copy.processorPercent = other);
    }

    /** The use of the processors that this node may run on, by all processes; negative if it is unknown. Must not block. */
    public IntSupplier processorPercent() {
        return processorPercent;
    }

    public StoreSettings withCommits(CommitSettings other) {
        return with(copy -> copy.commits = other);
    }

    public CommitSettings commits() {
        return commits;
    }

    public StoreSettings withLogs(LogSettings other) {
        return with(copy -> copy.logs = other);
    }

    public StoreSettings withMembers(MemberSettings other) {
        return with(copy -> copy.members = other);
    }

    public StoreSettings withChecks(CheckSettings other) {
        return with(copy -> copy.checks = other);
    }

    public StoreSettings withSplits(SplitSettings other) {
        return with(copy -> copy.splits = other);
    }

    public StoreSettings withPlacement(PlacementSettings other) {
        return with(copy -> copy.placement = other);
    }

    public StoreSettings withLabels(SortedMap<String, String> other) {
        List<StoreLabel> all = other.entrySet().stream()
                .map(each -> StoreLabel.newBuilder()
                        .setKey(each.getKey())
                        .setValue(each.getValue())
                        .build())
                .toList();
        return with(copy -> copy.labels = all);
    }

    public StoreSettings withRole(StoreRole other) {
        return with(copy -> copy.role = other);
    }

    public StoreSettings withEphemeral(boolean other) {
        return with(copy -> copy.ephemeral = other);
    }

    public StoreSettings withBlocks(BlockSettings other) {
        return with(copy -> copy.blocks = other);
    }

    /**
     * The same, but a new cluster is bootstrapped only when all nodes of the list have responded with an empty
     * directory. For nodes that start without an administrator: a majority may consist of nodes whose disks are not
     * mounted, or whose list contains a typing error.
     */
    public StoreSettings withFoundingByAll() {
        return with(copy -> copy.foundedByAll = true);
    }

    /** The same for a Store of another release. For tests. */
    public StoreSettings withHighestVersion(int other) {
        return with(copy -> copy.highestVersion = other);
    }

    public StoreSettings withFailPoints(FailPoints other) {
        return with(copy -> copy.failPoints = other);
    }

    /** The address of this node. */
    public String ownAddress() {
        return nodeAddresses.get(Math.max(0, nodeId - 1));
    }

    /** This node's position in the list of addresses, from 1; 0 if the list is not that of the initial members. */
    public int nodeId() {
        return nodeId;
    }

    /**
     * The sorted {@code --peers} list; one entry for an embedded database. With nodeId 0: this node's own address, then
     * the addresses of nodes that may know the cluster.
     */
    public List<String> nodeAddresses() {
        return nodeAddresses;
    }

    /** The timing of the Raft groups. */
    public GroupSettings groups() {
        return groups;
    }

    /** Whether a thread that submits work runs the loop itself when it is free. */
    public boolean callerRuns() {
        return callerRuns;
    }

    /** The free space on the disk. */
    public LongSupplier usableBytes() {
        return usableBytes;
    }

    /** Writes are rejected below this free space. */
    public long minUsableBytes() {
        return minUsableBytes;
    }

    /** The size of the disk; 0 if there is none or it is unknown. */
    public long capacityBytes() {
        return capacityBytes;
    }

    /** The number of inputs waiting for the loop above which requests are rejected as busy. */
    public int maxQueued() {
        return DEFAULT_MAX_QUEUED;
    }

    /** How much of the Raft logs is kept. */
    public LogSettings logs() {
        return logs;
    }

    /** The settings for membership changes and slow peers. */
    public MemberSettings members() {
        return members;
    }

    /** The settings of consistency checks. */
    public CheckSettings checks() {
        return checks;
    }

    /** The limits above which Regions are split automatically. */
    public SplitSettings splits() {
        return splits;
    }

    /** The initial settings of the Placement Driver, until an administrator changes them. */
    public PlacementSettings placement() {
        return placement;
    }

    /** The location of the Store, with the labels {@code zone} and {@code host}, and the labels of a witness and of an ephemeral Store. */
    public List<StoreLabel> labels() {
        List<StoreLabel> all = new ArrayList<>(labels);
        if (isWitness()) {
            all.add(WitnessLabel.LABEL);
        }
        if (ephemeral) {
            all.add(EphemeralLabel.LABEL);
        }
        return all;
    }

    /** Whether the directory of the Store does not outlive its process. */
    public boolean isEphemeral() {
        return ephemeral;
    }

    public StoreRole role() {
        return role;
    }

    public boolean isWitness() {
        return role == StoreRole.WITNESS;
    }

    /** How the newest rows are kept in memory. */
    public BlockSettings blocks() {
        return blocks;
    }

    /** Whether a new cluster is bootstrapped only when all nodes of the list have responded. */
    public boolean foundedByAll() {
        return foundedByAll;
    }

    /** The highest cluster version that the Store knows, see {@link ClusterVersion}. */
    public int highestVersion() {
        return highestVersion;
    }

    /** Points at which a test may inject a failure. */
    public FailPoints failPoints() {
        return failPoints;
    }
}
