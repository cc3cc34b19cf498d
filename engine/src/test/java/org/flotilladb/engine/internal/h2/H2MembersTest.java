package org.flotilladb.engine.internal.h2;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Field;
import org.flotilladb.engine.factory.TestedH2;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** After an update of H2, this test names each private member that is gone. */
class H2MembersTest {
    @ParameterizedTest
    @EnumSource
    void eachOwnerHasItsField(H2Fields field) {
        assertDoesNotThrow(field::resolve);
    }

    @ParameterizedTest
    @EnumSource
    void ownerHasItsMethod(H2Methods method) {
        assertDoesNotThrow(method::resolve);
    }

    @Test
    void buildUsesTheVersionThatTheEngineExpects() {
        assertDoesNotThrow(TestedH2::require);
    }

    @Test
    void refusedWriteOfFinalFieldNamesTheOptionOfJava() throws NoSuchFieldException {
        // Each Java refuses it for a record.
        record Filter(String cursor) {}
        Field cursor = Filter.class.getDeclaredField("cursor");
        cursor.setAccessible(true);
        IllegalStateException e =
                assertThrows(IllegalStateException.class, () -> H2Fields.write(cursor, new Filter("theirs"), "ours"));
        assertTrue(e.getMessage().contains("--enable-final-field-mutation=ALL-UNNAMED"), e.getMessage());
    }

    @Test
    void fieldOfAnotherClassIsRefusedWithAdvice() {
        IllegalStateException e = assertThrows(IllegalStateException.class, () -> H2Fields.COUNT.get("no aggregate"));
        assertTrue(e.getMessage().contains("use the version that Flotilla depends on"), e.getMessage());
    }
}
