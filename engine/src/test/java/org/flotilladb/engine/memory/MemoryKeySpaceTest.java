package org.flotilladb.engine.memory;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceContract;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.junit.jupiter.api.Test;

/** The fake keeps the contract of a key space, and the contract notices a fake that does not. */
class MemoryKeySpaceTest extends KeySpaceContract {
    private KeySpace broken;

    @Override
    protected KeySpace open() {
        return broken == null ? MemoryKeySpace.alone() : broken;
    }

    @Test
    void contractFailsIfALockOnlyReads() {
        assertNoticed(
                "lock",
                (transaction, arguments) -> transaction.get((byte[]) arguments[0]),
                KeySpaceContract::lockExcludesOthersUntilItsTransactionEnds);
    }

    @Test
    void contractFailsIfASavepointUndoesNothing() {
        assertNoticed(
                "rollbackTo",
                (transaction, arguments) -> null,
                KeySpaceContract::rollbackToAMarkUndoesOnlyTheLaterWrites);
    }

    @Test
    void contractFailsIfASavepointUndoesEverything() {
        assertNoticed(
                "mark", (transaction, arguments) -> 0L, KeySpaceContract::rollbackToAMarkUndoesOnlyTheLaterWrites);
    }

    private void assertNoticed(
            String replaced, BiFunction<StatementTransaction, Object[], Object> by, Consumer<KeySpaceContract> test) {
        KeySpace fake = MemoryKeySpace.alone();
        broken = replace(
                KeySpace.class,
                fake,
                "begin",
                (keySpace, mode) ->
                        replace(StatementTransaction.class, keySpace.begin((TransactionMode) mode[0]), replaced, by));
        openWithTwoRows();
        assertThrows(AssertionError.class, () -> test.accept(this));
    }

    private static <T> T replace(Class<T> type, T target, String replaced, BiFunction<T, Object[], Object> by) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            try {
                return method.getName().equals(replaced)
                        ? by.apply(target, arguments)
                        : method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
