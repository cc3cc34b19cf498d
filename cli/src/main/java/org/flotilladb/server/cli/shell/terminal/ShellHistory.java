package org.flotilladb.server.cli.shell.terminal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.shell.output.SqlWords;
import org.jline.reader.impl.history.DefaultHistory;

/** A history whose file gets no input that may contain a password. The arrow keys still find it in this session. */
final class ShellHistory extends DefaultHistory {
    /** A variable, or a URL with a login or with settings, is as likely to hold a password as the statements that set one. */
    private static final Pattern SECRET_TEXT =
            Pattern.compile("\\\\set\\s+\\S+\\s+\\S|(?i:jdbc:)\\S*[@=]|(?i:password|passphrase)\\s*=");

    private static final Set<String> SECRET_WORDS =
            SqlWords.words("PASSWORD PASSPHRASE IDENTIFIED SALT LINKED LINK_SCHEMA");
    private static final Set<String> LOGIN_VERBS = SqlWords.words("CREATE ALTER");
    private static final String PRIVATE_MODE = "rw-------";

    /** Returns whether the file can be used. Other users must not read the values in statements. */
    static boolean prepare(Path file) {
        try {
            if (!Files.exists(file)) {
                Files.createFile(file, LocalFiles.withMode(file, PRIVATE_MODE));
                LocalFiles.restrictAcl(file);
            } else if (Files.isRegularFile(file)) {
                LocalFiles.setMode(file, PRIVATE_MODE);
            }
            return Files.isWritable(file);
        } catch (IOException e) {
            // The shell also works for a user without a home directory.
            return false;
        }
    }

    @Override
    public boolean isPersistable(Entry entry) {
        SqlToken previous = SqlToken.NONE;
        for (SqlToken token : SqlToken.code(entry.line())) {
            // CREATE USER has a password also where the keyword for it is mistyped.
            if (token.isIn(SECRET_WORDS) || (token.is("USER") && previous.isIn(LOGIN_VERBS))) {
                return false;
            }
            previous = token;
        }
        return !SECRET_TEXT.matcher(entry.line()).find();
    }
}
