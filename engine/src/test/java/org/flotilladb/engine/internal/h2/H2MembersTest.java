package org.flotilladb.engine.internal.h2;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.h2.engine.Constants;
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
        assertEquals(H2Version.CURRENT, Constants.VERSION);
    }

    @Test
    void fieldOfAnotherClassIsRefusedWithAdvice() {
        IllegalStateException e = assertThrows(IllegalStateException.class, () -> H2Fields.COUNT.get("no aggregate"));
        assertTrue(e.getMessage().contains("use the version that Flotilla depends on"), e.getMessage());
    }
}
