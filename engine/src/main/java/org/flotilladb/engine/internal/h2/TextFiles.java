package org.flotilladb.engine.internal.h2;

import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.charset.Charset;
import java.util.function.Function;
import org.flotilladb.base.DecodedText;
import org.flotilladb.base.DecodedText.UndecodableException;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.function.FileFunction;
import org.h2.expression.function.table.CSVReadFunction;
import org.h2.message.DbException;
import org.h2.store.fs.FileUtils;
import org.h2.tools.Csv;
import org.h2.value.Value;

/**
 * Checks the file of CSVREAD and FILE_READ before H2 reads it, because H2 stores U+FFFD for bytes that are not in the encoding. The check is part of
 * the argument with the name, so it also covers parameters, expressions and views. Stateless.
 */
final class TextFiles {
    private TextFiles() {}

    static boolean areReadBy(Object part) {
        return part instanceof CSVReadFunction
                || (part instanceof FileFunction function
                        && function.getName().equals("FILE_READ")
                        && function.getSubexpressionCount() == 2);
    }

    /** Adds the check to a part of a plan, if it needs and lacks one. */
    static void install(Object part) {
        if (!areReadBy(part)) {
            return;
        }
        if (part instanceof FileFunction function) {
            Expression name = function.getSubexpression(0);
            Expression checked = checked(
                    name,
                    session -> function.getSubexpression(1).getValue(session).getString(),
                    "FILE_READ(name, 'windows-1252')");
            CommandTree.replaceOwn(function, each -> each == name ? checked : each);
        } else {
            Expression[] arguments = (Expression[]) H2Fields.TABLE_ARGUMENTS.get(part);
            arguments[0] = checked(
                    arguments[0],
                    session -> arguments.length < 3
                            ? null
                            : csvEncoding(arguments[2].getValue(session).getString()),
                    "CSVREAD(name, NULL, 'charset=windows-1252')");
        }
    }

    private static String csvEncoding(String options) {
        return options != null && options.contains("=") ? new Csv().setOptions(options) : options;
    }

    private static Expression checked(Expression name, Function<SessionLocal, String> encoding, String example) {
        return name instanceof CheckedName ? name : new CheckedName(name, encoding, example);
    }

    static DbException undecodable(String file, UndecodableException cause, String example) {
        return DbException.get(
                ErrorCode.IO_EXCEPTION_1,
                file + ": " + cause.getMessage() + "; name its encoding, for example with " + example);
    }

    private static final class CheckedName extends ReplacedExpression {
        private final Function<SessionLocal, String> encoding;
        private final String example;

        CheckedName(Expression name, Function<SessionLocal, String> encoding, String example) {
            super(name);
            this.encoding = encoding;
            this.example = example;
        }

        @Override
        public Expression optimize(SessionLocal session) {
            return new CheckedName(original.optimize(session), encoding, example);
        }

        /** Both functions have checked the user's rights before they ask for the name. */
        @Override
        public Value getValue(SessionLocal session) {
            Value name = original.getValue(session);
            String file = name.getString();
            if (file != null) {
                check(file, encoding.apply(session));
            }
            return name;
        }

        private void check(String file, String named) {
            try (InputStream bytes = FileUtils.newInputStream(file)) {
                new DecodedText(bytes, named == null ? null : Charset.forName(named)).transferTo(Writer.nullWriter());
            } catch (UndecodableException e) {
                throw undecodable(file, e, example);
            } catch (IOException e) {
                throw DbException.convertIOException(e, file);
            } catch (IllegalArgumentException e) {
                throw DbException.getInvalidValueException("encoding", named);
            }
        }
    }
}
