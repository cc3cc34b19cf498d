package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.h2.command.Command;
import org.h2.command.CommandContainer;
import org.h2.command.Prepared;
import org.h2.command.QueryScope;
import org.h2.command.dml.ExecuteProcedure;
import org.h2.command.dml.Explain;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectGroups;
import org.h2.engine.Procedure;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.ValueExpression;
import org.h2.index.Index;
import org.h2.index.QueryExpressionIndex;
import org.h2.table.Column;
import org.h2.table.QueryExpressionTable;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.table.TableView;
import org.h2.table.VirtualTable;

/**
 * The statements of a parsed command, and all their parts. H2's own visitors skip views, table functions, limits and the values of MERGE.
 * So this class follows each field whose type is a part of a statement, which also finds the parts that a newer H2 adds. Stateless.
 */
public final class CommandTree {
    private static final List<String> PACKAGES =
            List.of(Command.class.getPackageName(), Expression.class.getPackageName());
    private static final Set<Class<?>> OTHER_PARTS = Set.of(TableFilter.class, Column.class, Index.class);
    /** The fields of these classes lead out of the statement, or to the state of an execution. */
    private static final Set<Class<?>> NO_PARTS = Set.of(Command.class, QueryScope.class, SelectGroups.class);

    private static final Set<Class<?>> LAST_CLASSES = Set.of(Object.class, Prepared.class, Table.class, Index.class);

    private static final ClassValue<Field[]> PART_FIELDS = new ClassValue<>() {
        @Override
        protected Field[] computeValue(Class<?> owner) {
            List<Field> found = new ArrayList<>();
            for (Class<?> type = owner; !LAST_CLASSES.contains(type); type = type.getSuperclass()) {
                for (Field field : type.getDeclaredFields()) {
                    if (!Modifier.isStatic(field.getModifiers()) && holdsParts(field.getGenericType())) {
                        field.setAccessible(true);
                        found.add(field);
                    }
                }
            }
            return found.toArray(Field[]::new);
        }
    };

    private static final VarHandle PREPARED = H2Fields.PREPARED.handle(CommandContainer.class);

    private CommandTree() {}

    private static boolean holdsParts(Type type) {
        if (type instanceof ParameterizedType collection) {
            Type[] arguments = collection.getActualTypeArguments();
            return holdsParts(arguments[arguments.length - 1]);
        }
        if (!(type instanceof Class<?> part) || part.isEnum() || NO_PARTS.contains(part)) {
            return false;
        }
        return part.isArray()
                ? holdsParts(part.getComponentType())
                : OTHER_PARTS.contains(part)
                        || Table.class.isAssignableFrom(part)
                        || PACKAGES.stream().anyMatch(part.getPackageName()::startsWith);
    }

    /** Returns the first statement of a command. */
    public static Prepared first(Command command) {
        return (Prepared) PREPARED.get(firstContainer(command));
    }

    static CommandContainer firstContainer(Command command) {
        return command instanceof CommandContainer single ? single : (CommandContainer) H2Fields.COMMAND.get(command);
    }

    static void setStatement(CommandContainer command, Prepared statement) {
        PREPARED.set(command, statement);
    }

    /** Returns the statements of a command that H2 has parsed. */
    public static List<Prepared> statements(Command command) {
        if (command instanceof CommandContainer) {
            return List.of(first(command));
        }
        List<Prepared> all = new ArrayList<>(List.of(first(command)));
        ((List<?>) H2Fields.LATER_COMMANDS.get(command)).forEach(later -> all.add((Prepared) later));
        return all;
    }

    /** Returns whether H2 parses a part of the text only after it has run the statements before. */
    public static boolean hasUnparsedRest(Command command) {
        return !(command instanceof CommandContainer) && H2Fields.UNPARSED_REST.get(command) != null;
    }

    /** Returns the statement that EXECUTE or EXPLAIN ANALYZE runs, or else the statement itself. */
    public static Prepared executed(Prepared statement) {
        if (statement instanceof ExecuteProcedure) {
            return executed(((Procedure) H2Fields.PROCEDURE.get(statement)).getPrepared());
        }
        return statement instanceof Explain explain && H2Fields.EXPLAIN_RUNS.isSet(explain)
                ? executed(explain.getCommand())
                : statement;
    }

    /**
     * Visits a statement and its queries, expressions and tables, also those in views. Each is visited once, except columns. Constants and
     * parameters are left out.
     */
    public static void visit(Prepared statement, Consumer<Object> visitor) {
        visit(statement, true, visitor);
    }

    /**
     * Like {@link #visit}, but only the parts that run, which belong to the session. The definition of a view has parts of the session
     * that has created it.
     */
    public static void visitPlan(Object statementOrExpression, Consumer<Object> visitor) {
        visit(statementOrExpression, false, visitor);
    }

    /** Like {@link #visitPlan}, but with the parameters, and without the queries around a subquery. */
    public static void visitOwnParts(Object root, Consumer<Object> visitor) {
        visit(root, part -> hasParts(part, false), List.of(), true, visitor);
    }

    /** Like {@link #visit}, but without the queries of the views that it finds. */
    static void visitUpToViews(Query query, Consumer<Object> visitor) {
        visit(
                query,
                part -> !(part instanceof TableView || part instanceof Index) && hasParts(part, true),
                List.of(),
                false,
                visitor);
    }

    /** Replaces expressions within the parts that {@link #visitPlan} finds.
     *
     * @param owners tells whether the expressions of a part may be replaced
     */
    public static void replace(Object root, Predicate<Object> owners, UnaryOperator<Expression> replacement) {
        visit(root, false, part -> {
            if (!(part instanceof ExpressionColumn) && hasParts(part, false) && owners.test(part)) {
                replaceOwn(part, replacement);
            }
        });
    }

    /** Replaces the expressions that one part has itself. */
    static void replaceOwn(Object part, UnaryOperator<Expression> replacement) {
        for (Field field : PART_FIELDS.get(part.getClass())) {
            replaceIn(H2Fields.read(field, part), replacement, next -> H2Fields.write(field, part, next));
        }
    }

    @SuppressWarnings("unchecked")
    private static void replaceIn(Object value, UnaryOperator<Expression> replacement, Consumer<Object> setter) {
        switch (value) {
            case Expression expression -> {
                Expression next = replacement.apply(expression);
                if (next != expression) {
                    setter.accept(next);
                }
            }
            case Object[] array -> replaceIn(Arrays.asList(array), replacement, setter);
            case List<?> list -> {
                for (ListIterator<Object> each = ((List<Object>) list).listIterator(); each.hasNext(); ) {
                    replaceIn(each.next(), replacement, each::set);
                }
            }
            case Map<?, ?> map ->
                ((Map<?, Object>) map)
                        .entrySet()
                        .forEach(each -> replaceIn(each.getValue(), replacement, each::setValue));
            case null, default -> {}
        }
    }

    /** Returns whether {@link #visit} would find such a part in a statement or expression. */
    public static boolean any(Object root, Predicate<Object> test) {
        boolean[] found = {false};
        visit(root, true, part -> found[0] = found[0] || test.test(part));
        return found[0];
    }

    /** Like {@link #any}, but without the queries around a subquery, to which it has a reference. */
    public static boolean anyWithin(Select subquery, Predicate<Object> test) {
        List<Object> around = new ArrayList<>();
        for (Select each = subquery.getParentSelect(); each != null; each = each.getParentSelect()) {
            around.add(each);
        }
        boolean[] found = {false};
        visit(subquery, part -> hasParts(part, true), around, false, part -> found[0] = found[0] || test.test(part));
        return found[0];
    }

    private static void visit(Object root, boolean withDefinitions, Consumer<Object> visitor) {
        visit(root, part -> hasParts(part, withDefinitions), List.of(), false, visitor);
    }

    private static void visit(
            Object root, Predicate<Object> descends, List<Object> omitted, boolean isOwn, Consumer<Object> visitor) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        seen.addAll(omitted);
        ArrayDeque<Object> open = new ArrayDeque<>();
        open.add(root);
        while (!open.isEmpty()) {
            Object part = open.remove();
            if (part instanceof ExpressionColumn || part instanceof Parameter) {
                visitor.accept(part);
            } else if (seen.add(part)) {
                visitor.accept(part);
                if (descends.test(part)) {
                    for (Field field : PART_FIELDS.get(part.getClass())) {
                        if (!isOwn || !leadsOut(field, part)) {
                            add(H2Fields.read(field, part), isOwn, open);
                        }
                    }
                }
            }
        }
    }

    /** A query refers to the one around it. */
    private static boolean leadsOut(Field field, Object part) {
        return part instanceof Select && field.getType() == Select.class;
    }

    /** The expressions of stored columns belong to their table, not to the statement. */
    private static boolean hasParts(Object part, boolean withDefinitions) {
        if (part instanceof Table) {
            return (withDefinitions && part instanceof QueryExpressionTable) || part instanceof VirtualTable;
        }
        if (part instanceof Column column) {
            return column.getTable() == null;
        }
        return !(part instanceof Index) || part instanceof QueryExpressionIndex;
    }

    private static void add(Object value, boolean withParameters, ArrayDeque<Object> open) {
        switch (value) {
            case null -> {}
            case ValueExpression _ -> {}
            case Parameter _ when !withParameters -> {}
            case Object[] array -> {
                for (Object element : array) {
                    add(element, withParameters, open);
                }
            }
            case Collection<?> collection -> collection.forEach(element -> add(element, withParameters, open));
            case Map<?, ?> map -> add(map.values(), withParameters, open);
            default -> open.add(value);
        }
    }
}
