package org.flotilladb.tools.simulation.check;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The keys and values of the workload. A branch is a key prefix with accounts, slots (rows that are inserted and
 * deleted), counters, lists, unique rows, parents with children, duties and reservations. Some branches have a fence.
 * Each branch also has a history row for each transaction that changed it. So every snapshot contains the effects of
 * its transactions twice, and can be checked.
 */
public final class WorkloadKeys {
    public static final int BRANCHES = 6;
    public static final int ACCOUNTS = 5;
    public static final int SLOTS = 3;
    public static final int COUNTERS = 2;
    public static final int LISTS = 1;
    static final int FENCES = 2;
    public static final int PARENTS = 2;
    public static final int UNIQUE_KEYS = 400;
    public static final int DUTIES = 2;
    public static final int RESERVATION_KEYS = 6;
    public static final long OPENING_BALANCE = 1000;

    private WorkloadKeys() {}

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    public static String branch(int branch) {
        return String.format("b%02d/", branch);
    }

    public static String account(int branch, int number) {
        return branch(branch) + String.format("a%02d", number);
    }

    public static String slot(int branch, int number) {
        return branch(branch) + String.format("s%02d", number);
    }

    public static String counter(int branch, int number) {
        return branch(branch) + String.format("n%02d", number);
    }

    public static String list(int branch, int number) {
        return branch(branch) + String.format("l%02d", number);
    }

    public static String parent(int branch, int number) {
        return branch(branch) + String.format("p%02d", number);
    }

    /** The child rows of a parent are in a different branch. */
    public static String child(int branch, String parent, long uid) {
        return branch(branch) + "c" + parent.replace('/', '.') + "-" + uid;
    }

    public static String parentOf(String childKey) {
        return childKey.substring(5, childKey.indexOf('-')).replace('.', '/');
    }

    public static String unique(int branch, int number) {
        return branch(branch) + String.format("u%04d", number);
    }

    /** 1 if the person is on duty, otherwise 0. */
    public static String duty(int branch, int number) {
        return branch(branch) + String.format("d%02d", number);
    }

    /**
     * One person of each pair must always be on duty. One pair is in one branch, the other one in two. There are only
     * two pairs, so that many transactions conflict.
     */
    public static List<List<String>> dutyPairs() {
        return List.of(List.of(duty(1, 0), duty(1, 1)), List.of(duty(2, 0), duty(BRANCHES - 1, 0)));
    }

    public static String reservation(int branch, int number) {
        return branch(branch) + String.format("q%02d", number);
    }

    /** Lists of branches. All branches of a list together may have one reservation. */
    public static List<List<Integer>> reservedTogether() {
        return List.of(List.of(0, BRANCHES / 2), List.of(4));
    }

    /**
     * The branch with the fence for this one. The fence is a version number with which writes are planned, like the
     * version of the catalog.
     */
    public static int fenced(int branch) {
        return branch - branch % (BRANCHES / FENCES);
    }

    public static String fence(int fenced) {
        return branch(fenced) + "f";
    }

    public static String junk(int branch) {
        return branch(branch) + "x";
    }

    public static String history(int branch, long uid) {
        return branch(branch) + String.format("h%08d", uid);
    }

    public static char kind(String key) {
        return key.charAt(4);
    }

    public static int branchOf(String key) {
        return Integer.parseInt(key.substring(1, 3));
    }

    /** Whether the value of a key is a number with the transaction that wrote it last. */
    public static boolean counts(char kind) {
        return kind == 'a' || kind == 's' || kind == 'n' || kind == 'f' || kind == 'd' || kind == 'q';
    }

    public static long opening(String key) {
        return kind(key) == 'a' ? OPENING_BALANCE : kind(key) == 'd' ? 1 : 0;
    }

    /** A number with the transaction that wrote it. */
    public record Cell(long number, long uid) {
        public static final Cell ABSENT = new Cell(0, 0);

        public static Cell parse(byte[] value) {
            if (value == null) {
                return ABSENT;
            }
            String[] parts = text(value).split(":");
            return new Cell(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
        }

        public byte[] encode() {
            return bytes(number + ":" + uid);
        }
    }

    /** The value of a history row. It is equal in all branches that the transaction changed. */
    public record Deed(
            long uid, TreeSet<Integer> branches, TreeMap<String, Long> deltas, TreeSet<Long> seen, List<String> rows) {

        public byte[] encode() {
            StringBuilder deltaText = new StringBuilder();
            deltas.forEach((key, delta) ->
                    deltaText.append(key).append('=').append(delta).append(','));
            return bytes(uid + "|" + join(branches) + "|" + deltaText + "|" + join(seen) + "|" + String.join(",", rows)
                    + "|");
        }

        public static Deed parse(byte[] value) {
            String[] parts = text(value).split("\\|", -1);
            TreeSet<Integer> branches = new TreeSet<>();
            for (String each : split(parts[1])) {
                branches.add(Integer.parseInt(each));
            }
            TreeMap<String, Long> deltas = new TreeMap<>();
            for (String each : split(parts[2])) {
                int at = each.indexOf('=');
                deltas.put(each.substring(0, at), Long.parseLong(each.substring(at + 1)));
            }
            TreeSet<Long> seen = new TreeSet<>();
            for (String each : split(parts[3])) {
                seen.add(Long.parseLong(each));
            }
            return new Deed(Long.parseLong(parts[0]), branches, deltas, seen, split(parts[4]));
        }
    }

    static String join(Collection<?> things) {
        StringBuilder text = new StringBuilder();
        things.forEach(thing -> text.append(thing).append(','));
        return text.toString();
    }

    public static List<String> split(String text) {
        List<String> parts = new ArrayList<>();
        int from = 0;
        for (int at = text.indexOf(','); at >= 0; at = text.indexOf(',', from)) {
            parts.add(text.substring(from, at));
            from = at + 1;
        }
        if (from < text.length()) {
            parts.add(text.substring(from));
        }
        return parts;
    }
}
