package org.flotilladb.engine.internal.h2;

import java.lang.reflect.Field;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.h2.engine.Database;
import org.h2.util.JdbcUtils;
import org.h2.util.SourceCompiler;
import org.h2.util.Utils;

/**
 * Gives the names of H2's classes in SQL and in the catalog one meaning. The one jar has these classes in another package, and
 * processes with both kinds of jars share a database. Each accepts both names. Safe for many threads.
 */
public final class H2ClassNames {
    /** Built from parts, because the build of the one jar would replace the constant. */
    private static final String ORIGINAL = String.join(".", "org", "h2", "");

    private static final String RELOCATED = "org.flotilladb.shaded.h2.";
    private static final String OWN = Database.class.getName().startsWith(RELOCATED) ? RELOCATED : ORIGINAL;
    private static final String OTHER = OWN.equals(RELOCATED) ? ORIGINAL : RELOCATED;

    /** A class or an import with {@code *} in Java source code. Group 1 is the name within H2. */
    private static final Pattern IN_SOURCE =
            Pattern.compile("(?<![\\w.])" + Pattern.quote(OTHER) + "((?:[a-z][a-z0-9]*\\.)*+(?:[A-Z]\\w*|\\*))");

    static {
        JdbcUtils.addClassFactory(new Utils.ClassFactory() {
            @Override
            public boolean match(String name) {
                return !ownName(name).equals(name);
            }

            @Override
            public Class<?> loadClass(String name) throws ClassNotFoundException {
                return Class.forName(ownName(name));
            }
        });
    }

    private H2ClassNames() {}

    /** Called before a database loads its first alias or trigger. */
    public static void install(Database database) {
        try {
            Field compiler = Database.class.getDeclaredField("compiler");
            compiler.setAccessible(true);
            compiler.set(database, new TranslatingCompiler());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of H2 has no field Database.compiler", e);
        }
    }

    private static final class TranslatingCompiler extends SourceCompiler {
        @Override
        public void setSource(String className, String source) {
            super.setSource(
                    className, IN_SOURCE.matcher(source).replaceAll(name -> Matcher.quoteReplacement(ownSource(name))));
        }
    }

    private static String ownSource(MatchResult name) {
        if (!name.group().endsWith("*")) {
            return ownName(name.group());
        }
        // The one jar has the classes that applications use in these two packages under their original names.
        boolean stays = OWN.equals(RELOCATED)
                && (name.group(1).equals("api.*") || name.group(1).equals("tools.*"));
        return stays ? name.group() : OWN + name.group(1);
    }

    private static String ownName(String name) {
        // A linked table with this driver means the H2 of the application, if it has one.
        if (!name.startsWith(OTHER) || (name.equals(ORIGINAL + "Driver") && exists(name))) {
            return name;
        }
        String own = OWN + name.substring(OTHER.length());
        return exists(own) ? own : name;
    }

    private static boolean exists(String className) {
        return Database.class.getResource("/" + className.replace('.', '/') + ".class") != null;
    }
}
