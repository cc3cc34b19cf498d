/**
 * What a statement is, decided once. {@code StatementAnalyzer} derives a {@code StatementDescription} from the command that H2 has parsed.
 * {@code StatementText} answers from tokens what must be known before H2 can parse.
 */
@NullMarked
package org.flotilladb.engine.internal.statement;

import org.jspecify.annotations.NullMarked;
