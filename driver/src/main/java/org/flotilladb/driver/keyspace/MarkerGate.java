package org.flotilladb.driver.keyspace;

import java.security.SecureRandom;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.keyspace.CommitGate;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.region.client.CommitMarkers;
import org.flotilladb.region.client.CommitMarkers.CommitMarker;
import org.flotilladb.region.client.CommitMarkers.MarkerTicket;
import org.flotilladb.region.client.Transaction;

/**
 * Lets a session at a node commit only what its client can look up at another node, and notes where the session writes. See
 * docs/internals/sessions.md. Used by the thread of the session.
 */
public final class MarkerGate implements CommitGate {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int SUFFIX_BYTES = 12;

    /** By how many commits a leader must be ahead of all others. With leaders on many nodes, a session then rarely moves. */
    private static final int LEAD_TO_MOVE = 8;

    /** The client of the session. An announcement returns when the client has received it. */
    public interface Announcements {

        /** Whether the statement has changed one row and returns nothing else, which the client assumes for a ticket. */
        boolean hasTicketResult();

        /** Returns false if the result of the statement is not known yet. */
        boolean announceCommit(CommitMarker marker);

        void announceEffects();
    }

    private final CommitMarkers markers;
    private final HostedGuards guards;
    private final String address;
    private final Announcements client;
    private final byte[] suffix = new byte[SUFFIX_BYTES];

    private Transaction last;
    private CommitMarker marker;
    private MarkerTicket ticket;
    private MarkerTicket usedTicket;
    private boolean mayUseTicket;
    private boolean commitsOnly;
    private boolean hasAnnouncedEffects;

    /** The key that the session has last committed. */
    private byte[] near = DatabaseUsers.databaseNames();

    private String leader;
    private int lead;

    public MarkerGate(RegionKeySpace keySpace, Announcements client) {
        this.markers = new CommitMarkers(keySpace.client());
        this.address = keySpace.client().localAddress();
        this.client = client;
        this.guards = new HostedGuards(keySpace);
        RANDOM.nextBytes(suffix);
    }

    /**
     * @param isSingleWrite whether the client will ask for its ticket if it gets no response
     * @param isCommit whether it will ask for the marker of the open transaction
     */
    public void operationBegins(boolean isSingleWrite, boolean isCommit) {
        mayUseTicket = isSingleWrite;
        commitsOnly = isCommit;
        usedTicket = null;
        hasAnnouncedEffects = false;
    }

    @Override
    public void begins(StatementTransaction transaction) {
        last = ((RegionKeyTransaction) transaction).transaction();
        if (mayUseTicket && ticket != null) {
            markers.begin(last, ticket);
            usedTicket = ticket;
            ticket = null;
        }
    }

    public HostedGuards guards() {
        return guards;
    }

    @Override
    public void joinApplication(StatementTransaction transaction) {
        guards.join(((RegionKeyTransaction) transaction).transaction());
    }

    @Override
    public void beforeCommit(StatementTransaction ending) {
        Transaction transaction = ((RegionKeyTransaction) ending).transaction();
        CommitMarker own = markers.of(transaction);
        if (own == null) {
            return;
        }
        near = own.key();
        vote(markers.leaderOf(near));
        boolean isKnown = hasAnnouncedEffects
                || (commitsOnly && marker != null && markers.shows(marker, transaction))
                || (usedTicket != null && client.hasTicketResult() && markers.adopt(transaction, usedTicket));
        if (!isKnown && !client.announceCommit(own)) {
            beforeOtherEffects();
        }
    }

    @Override
    public void beforeOtherEffects() {
        if (!hasAnnouncedEffects) {
            client.announceEffects();
            hasAnnouncedEffects = true;
        }
    }

    /** The marker of the open transaction, which the client must receive now; or null. The same object while it is valid. */
    public CommitMarker marker() {
        if (last == null || marker == null || !markers.shows(marker, last)) {
            marker = last == null ? null : markers.of(last);
        }
        // An ended transaction would keep its rows on the heap.
        last = last != null && last.isOver() ? null : last;
        return marker;
    }

    /** Like {@link #marker}, for the next single write. */
    public CommitMarker ticket() {
        if (ticket == null || !markers.isFresh(ticket)) {
            ticket = markers.issue(near, suffix);
        }
        return ticket == null ? null : ticket.marker();
    }

    /** Returns the final outcome of a transaction of any node. */
    public boolean isCommitted(CommitMarker other) {
        return BlockingCalls.await(markers.isCommitted(other));
    }

    /** The majority vote of Boyer and Moore. */
    private void vote(String leaderOfCommit) {
        if (lead == 0) {
            leader = leaderOfCommit;
        }
        lead = leader != null && leader.equals(leaderOfCommit)
                ? Math.min(LEAD_TO_MOVE, lead + 1)
                : Math.max(0, lead - 1);
    }

    /**
     * The node at which the session should run; null for this one.
     *
     * @param isNew whether the session has no commits yet. Leaders gather at one node, so any key of the catalog is a good guess
     */
    public String betterNode(boolean isNew) {
        String best = isNew ? markers.leaderOf(near) : lead == LEAD_TO_MOVE ? leader : null;
        return address.equals(best) ? null : best;
    }
}
