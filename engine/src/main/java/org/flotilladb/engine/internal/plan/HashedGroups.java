package org.flotilladb.engine.internal.plan;

import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.value.Value;
import org.h2.value.ValueRow;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of the tree in which H2 finds the group of each row. It finds them by hash codes, and sorts them once when H2 reads the
 * result. H2 calls only the methods that are overridden here. For one execution of a query, on the thread of the session.
 */
@SuppressWarnings("serial")
final class HashedGroups extends TreeMap<ValueRow, Object[]> {
    private final SessionLocal session;
    private final ValueHash[] hashes;

    /** Null once a key had another type than its expression. The tree then has the groups. */
    private @Nullable Map<Group, Group> groups = new LinkedHashMap<>();

    /** Its order also bounds the time for keys with equal hash codes. */
    private final class Group implements Comparable<Group>, Map.Entry<ValueRow, Object[]> {
        private final ValueRow key;
        private final int hash;
        private Object[] states = {};

        Group(ValueRow key, int hash) {
            this.key = key;
            this.hash = hash;
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Group group && compareTo(group) == 0;
        }

        @Override
        public int compareTo(Group other) {
            return session.compare(key, other.key);
        }

        @Override
        public ValueRow getKey() {
            return key;
        }

        @Override
        public Object[] getValue() {
            return states;
        }

        @Override
        public Object[] setValue(Object[] next) {
            Object[] before = states;
            states = next;
            return before;
        }
    }

    HashedGroups(SessionLocal session, ValueHash[] hashes) {
        super(session);
        this.session = session;
        this.hashes = hashes;
    }

    /** Returns one for each grouped expression, or null if the query has no groups that can be hashed. */
    static ValueHash @Nullable [] hashesOf(Select select) {
        int[] grouped = H2Queries.groupColumns(select);
        if (grouped == null || select.isWindowQuery() || H2Queries.hasSortedGroups(select)) {
            return null;
        }
        ValueHash[] hashes = Arrays.stream(grouped)
                .mapToObj(each -> select.getExpressions().get(each).getType())
                .map(type -> ValueHash.of(
                        type, type, select.getSession().getDatabase().getCompareMode()))
                .toArray(ValueHash[]::new);
        return Arrays.asList(hashes).contains(null) ? null : hashes;
    }

    /** Returns null if the tree has the groups. */
    private @Nullable Group groupOf(ValueRow key) {
        Value[] values = key.getList();
        int hash = 0;
        for (int i = 0; groups != null && i < values.length; i++) {
            if (hashes[i].accepts(values[i], true)) {
                hash = hash * 0x01000193 + hashes[i].of(values[i], session);
            } else {
                groups.keySet().forEach(each -> super.put(each.key, each.states));
                groups = null;
            }
        }
        return groups == null ? null : new Group(key, hash);
    }

    @Override
    public Object @Nullable [] get(Object key) {
        Group wanted = groupOf((ValueRow) key);
        if (wanted == null) {
            return super.get(key);
        }
        Group found = Objects.requireNonNull(groups).get(wanted);
        return found == null ? null : found.states;
    }

    @Override
    public Object @Nullable [] put(ValueRow key, Object[] states) {
        Group group = groupOf(key);
        return group == null
                ? super.put(key, states)
                : Objects.requireNonNull(groups)
                        .computeIfAbsent(group, each -> each)
                        .setValue(states);
    }

    @Override
    public Set<Map.Entry<ValueRow, Object[]>> entrySet() {
        if (groups == null) {
            return super.entrySet();
        }
        Shortcut.HASHED_GROUPS.count();
        List<Group> sorted = new ArrayList<>(groups.keySet());
        sorted.sort(null);
        return new AbstractSet<>() {
            @Override
            public Iterator<Map.Entry<ValueRow, Object[]>> iterator() {
                return Collections.<Map.Entry<ValueRow, Object[]>>unmodifiableList(sorted)
                        .iterator();
            }

            @Override
            public int size() {
                return sorted.size();
            }
        };
    }
}
