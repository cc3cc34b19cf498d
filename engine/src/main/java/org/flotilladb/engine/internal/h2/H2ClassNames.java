package org.flotilladb.engine.internal.h2;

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
        // With the one jar on the module path, the interfaces of triggers may be on the class path.
        H2ClassNames.class
                .getModule()
                .addReads(ClassLoader.getSystemClassLoader().getUnnamedModule());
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
        H2Fields.SOURCE_COMPILER.set(database, new TranslatingCompiler());
    }

    /** Returns whether H2 would find a class. Does not initialize it. */
    public static boolean isPresent(String className) {
        for (ClassLoader loader : new ClassLoader[] {
            Database.class.getClassLoader(), Thread.currentThread().getContextClassLoader()
        }) {
            try {
                Class.forName(ownName(className), false, loader);
                return true;
            } catch (ClassNotFoundException | LinkageError e) {
                // The next loader may have it.
            }
        }
        return false;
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
        // The one jar keeps the names of the classes that applications implement, so their packages exist under both
        // names.
        String original = ORIGINAL + name.group(1);
        boolean hasBoth = OWN.equals(RELOCATED)
                && (name.group(1).equals("api.*") || name.group(1).equals("tools.*"));
        return OWN + name.group(1) + (hasBoth ? "; import " + original : "");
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
