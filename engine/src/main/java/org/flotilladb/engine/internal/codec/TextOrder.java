package org.flotilladb.engine.internal.codec;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.text.Collator;
import java.text.RuleBasedCollator;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.base.Digests;
import org.h2.message.DbException;
import org.h2.util.JdbcUtils;
import org.h2.value.CharsetCollator;
import org.h2.value.CompareMode;
import org.h2.value.CompareModeIcu4J;

/**
 * Creates sort keys for the texts of a database with a collation. Compared as unsigned bytes, they have the order in
 * which H2 compares the texts. H2 uses icu4j if it is on the class path, and otherwise the collators of the Java
 * version. The rules of both differ between versions, so they have a {@link #fingerprint}. Thread-safe.
 */
public final class TextOrder {
    private static final Map<Id, TextOrder> KNOWN = new ConcurrentHashMap<>();
    private static final int SAMPLE_CHARS = 64;

    /** H2's CompareMode does not distinguish between the two libraries. */
    private record Id(boolean icu, String name, int strength) {}

    /** The sort keys of one collator. */
    private interface SortKeys {
        byte[] of(String text);
    }

    private final String name;
    private final String library;
    private final String rules;
    private final SortKeys exact;
    private final SortKeys caseless;
    private volatile String fingerprint;

    private TextOrder(String name, String library, String rules, SortKeys exact, SortKeys caseless) {
        this.name = name;
        this.library = library;
        this.rules = rules;
        this.exact = exact;
        this.caseless = caseless;
    }

    /** The order of a database; null if it has no collation and compares texts by their characters. */
    public static TextOrder of(CompareMode mode) {
        if (mode.getName().equals(CompareMode.OFF)) {
            return null;
        }
        Id id = new Id(mode instanceof CompareModeIcu4J, mode.getName(), mode.getStrength());
        return KNOWN.computeIfAbsent(id, TextOrder::create);
    }

    private static TextOrder create(Id id) {
        int caselessStrength = Math.min(id.strength, Collator.SECONDARY);
        if (id.icu) {
            Icu icu = new Icu(id.name);
            return new TextOrder(
                    id.name,
                    "icu4j " + icu.version,
                    icu.version,
                    icu.sortKeys(id.strength),
                    icu.sortKeys(caselessStrength));
        }
        Collator collator = CompareMode.getCollator(id.name);
        if (collator == null) {
            throw DbException.getUnsupportedException("collation " + id.name);
        }
        return new TextOrder(
                id.name,
                "Java " + System.getProperty("java.version"),
                collator instanceof RuleBasedCollator ruled ? ruled.getRules() : "",
                sortKeys(collator, id.strength),
                sortKeys(collator, caselessStrength));
    }

    private static SortKeys sortKeys(Collator prototype, int strength) {
        Collator collator = (Collator) prototype.clone();
        collator.setStrength(strength);
        if (collator instanceof CharsetCollator) {
            return text -> signed(collator.getCollationKey(text).toByteArray());
        }
        // A collator is synchronized, so each thread uses its own.
        ThreadLocal<Collator> own = ThreadLocal.withInitial(() -> (Collator) collator.clone());
        return text -> own.get().getCollationKey(text).toByteArray();
    }

    /** H2 compares the bytes of a character set as signed numbers. */
    private static byte[] signed(byte[] bytes) {
        byte[] flipped = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            flipped[i] = (byte) (bytes[i] ^ 0x80);
        }
        return flipped;
    }

    /** @param ignoreCase for columns of the type VARCHAR_IGNORECASE */
    byte[] key(String text, boolean ignoreCase) {
        return (ignoreCase ? caseless : exact).of(text);
    }

    /** The collation and the library that defines its rules, such as "SWEDISH in Java 17.0.15". */
    public String description() {
        return name + " in " + library;
    }

    /** Two processes have the same fingerprint only if both create the same keys for all texts. */
    public String fingerprint() {
        String known = fingerprint;
        if (known == null) {
            known = computeFingerprint();
            fingerprint = known;
        }
        return known;
    }

    /**
     * Hashes the rules and the keys of samples, because the rules of Java's collators do not contain the part that all
     * languages share. Ideographs, Hangul and private characters have no individual rules, so a few samples of them are
     * sufficient.
     */
    private String computeFingerprint() {
        MessageDigest digest = Digests.sha256();
        digest.update(rules.getBytes(StandardCharsets.UTF_8));
        for (int from = 0; from <= Character.MAX_VALUE; from += SAMPLE_CHARS) {
            boolean uniform = (from >= 0x3400 && from < 0xa000) || (from >= 0xac00 && from < 0xf900);
            if (uniform && from % 0x1000 != 0) {
                continue;
            }
            StringBuilder text = new StringBuilder();
            for (int i = from; i < from + SAMPLE_CHARS; i++) {
                text.append(Character.isSurrogate((char) i) ? 'x' : (char) i);
            }
            digest.update(key(text.toString(), false));
            digest.update(key(text.toString(), true));
        }
        return HexFormat.of().formatHex(digest.digest(), 0, 16);
    }

    /** The collators of icu4j, which is not a dependency. The class is loaded in the same way as by H2. */
    private static final class Icu {
        private final Class<?> type;
        private final Object collator;
        private final String version;

        Icu(String name) {
            type = JdbcUtils.loadUserClass("com.ibm.icu.text.Collator");
            Locale locale = locale(name);
            if (locale == null) {
                throw DbException.getUnsupportedException("collation " + name);
            }
            collator = call(null, "getInstance", new Class<?>[] {Locale.class}, locale);
            version = call(collator, "getVersion", new Class<?>[0]) + " "
                    + call(collator, "getUCAVersion", new Class<?>[0]);
        }

        private Locale locale(String name) {
            Locale given = null;
            int underscore = name.indexOf('_');
            if (name.length() == 2 || (name.length() == 5 && underscore >= 0)) {
                given = Locale.forLanguageTag(name.replace('_', '-'));
            }
            if (given != null && isNamed(given, name)) {
                return given;
            }
            for (Locale each : (Locale[]) call(null, "getAvailableLocales", new Class<?>[0])) {
                if (isNamed(each, name)) {
                    return each;
                }
            }
            return null;
        }

        private static boolean isNamed(Locale locale, String name) {
            return name.equalsIgnoreCase(locale.toString())
                    || name.equalsIgnoreCase(locale.toLanguageTag())
                    || name.equalsIgnoreCase(CompareMode.getName(locale));
        }

        SortKeys sortKeys(int strength) {
            Object own = call(collator, "clone", new Class<?>[0]);
            call(own, "setStrength", new Class<?>[] {int.class}, strength);
            // A frozen collator is thread-safe.
            call(own, "freeze", new Class<?>[0]);
            Method keys = method("getCollationKey", String.class);
            Method bytes = method(keys.getReturnType(), "toByteArray");
            return text -> (byte[]) invoke(bytes, invoke(keys, own, text));
        }

        private Object call(Object target, String method, Class<?>[] types, Object... arguments) {
            return invoke(method(method, types), target, arguments);
        }

        private Method method(String name, Class<?>... types) {
            return method(type, name, types);
        }

        private static Method method(Class<?> owner, String name, Class<?>... types) {
            try {
                return owner.getMethod(name, types);
            } catch (NoSuchMethodException e) {
                throw DbException.convert(e);
            }
        }

        private static Object invoke(Method method, Object target, Object... arguments) {
            try {
                return method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw DbException.convert(e.getCause());
            } catch (IllegalAccessException e) {
                throw DbException.convert(e);
            }
        }
    }
}
