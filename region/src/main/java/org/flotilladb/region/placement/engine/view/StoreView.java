package org.flotilladb.region.placement.engine.view;

import org.flotilladb.proto.EphemeralLabel;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreLabel;
import org.flotilladb.proto.StoreLoad;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.WitnessLabel;

/** A Store: its record in the registry and its last heartbeat. */
public final class StoreView {
    private static final int SATURATED_PERCENT = 90;
    private static final int IDLE_PERCENT = 60;
    /** A shorter peak or pause of the load moves no leaders. */
    private static final long LASTING_NS = 10_000_000_000L;

    private StoreRecord store;
    private StoreHeartbeat last = StoreHeartbeat.getDefaultInstance();
    private boolean hasHeartbeat;
    private long heartbeatNs;
    /** When the Store first reported the present state of its disk to this leader. */
    private long diskStateSinceNs;

    private long notSaturatedNs;
    private long notIdleNs;

    public StoreView(StoreRecord store, long nowNs) {
        this.store = store;
        this.heartbeatNs = nowNs;
    }

    public void update(StoreRecord newer) {
        store = newer;
    }

    public void receive(StoreHeartbeat heartbeat, long nowNs) {
        if (!hasHeartbeat || heartbeat.getDiskSlow() != last.getDiskSlow()) {
            diskStateSinceNs = nowNs;
        }
        StoreLoad load = heartbeat.getLoad();
        if (!hasHeartbeat || load.getBusyPercent() < SATURATED_PERCENT) {
            notSaturatedNs = nowNs;
        }
        if (!hasHeartbeat || !load.hasBusyPercent() || load.getBusyPercent() > IDLE_PERCENT) {
            notIdleNs = nowNs;
        }
        last = heartbeat;
        hasHeartbeat = true;
        heartbeatNs = nowNs;
    }

    /** Restarts the time limit: this leader has not received heartbeats until now. */
    public void restart(long nowNs) {
        hasHeartbeat = false;
        heartbeatNs = nowNs;
    }

    public long id() {
        return store.getId();
    }

    public StoreRecord store() {
        return store;
    }

    /** The state in the registry, or the one that an announced end implies. */
    public StoreState state() {
        StoreState listed = store.getState();
        if (!isEnding() || (listed != StoreState.STORE_UP && listed != StoreState.STORE_WITHOUT_LEADERS)) {
            return listed;
        }
        return isEphemeral() ? StoreState.STORE_DRAINING : StoreState.STORE_WITHOUT_LEADERS;
    }

    /** Whether the last heartbeat has announced the end of the process. A restarted process announces none. */
    public boolean isEnding() {
        return hasHeartbeat && last.getPhase() != StorePhase.PHASE_RUNNING;
    }

    /** Whether the directory of the Store does not outlive its process. */
    public boolean isEphemeral() {
        return EphemeralLabel.isIn(store.getLabelsList());
    }

    /** Whether the Store is ephemeral, and ends or was killed. Its groups may shrink, because it does not return. */
    public boolean isLeaving() {
        return isEphemeral() && (isEnding() || store.getState() == StoreState.STORE_GONE);
    }

    /** The last heartbeat; empty before the first one. */
    public StoreHeartbeat last() {
        return last;
    }

    /** Whether the Store has sent a heartbeat to this leader. */
    public boolean hasHeartbeat() {
        return hasHeartbeat;
    }

    public long sinceHeartbeatNs(long nowNs) {
        return Math.max(0, nowNs - heartbeatNs);
    }

    /** Whether all heartbeats of this period reported a slow disk, or all a fast one. */
    public boolean hasDiskState(boolean slow, long periodNs, long nowNs) {
        return hasHeartbeat && last.getDiskSlow() == slow && nowNs - diskStateSinceNs >= periodNs;
    }

    /** Whether the processors or the loop of the Store have been at their limit for some time. */
    public boolean isSaturated() {
        return hasHeartbeat && heartbeatNs - notSaturatedNs >= LASTING_NS;
    }

    /** Whether the Store has had processors to spare for some time. */
    public boolean isIdle() {
        return hasHeartbeat && heartbeatNs - notIdleNs >= LASTING_NS;
    }

    /** The value of a label, or an empty string. Without a label {@code host}, the host of the address is used. */
    public String label(String key) {
        for (StoreLabel label : store.getLabelsList()) {
            if (label.getKey().equals(key)) {
                return label.getValue();
            }
        }
        int colon = store.getAddress().lastIndexOf(':');
        return key.equals("host") && colon > 0 ? store.getAddress().substring(0, colon) : "";
    }

    /** The name of the Store in messages. */
    public String name() {
        return store.getAddress().isEmpty()
                ? "Store " + Long.toHexString(id())
                : "Store " + Long.toHexString(id()) + " at " + store.getAddress();
    }

    @Override
    public String toString() {
        return name() + " " + state();
    }

    /** Whether the peers of the Store vote, but have no rows. */
    public boolean isWitness() {
        return WitnessLabel.isIn(store.getLabelsList());
    }
}
