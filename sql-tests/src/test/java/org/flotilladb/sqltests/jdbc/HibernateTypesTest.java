package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import jakarta.persistence.Column;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.Id;
import jakarta.persistence.Lob;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.jpa.HibernatePersistenceConfiguration;
import org.hibernate.tool.schema.Action;
import org.hibernate.type.SqlTypes;
import org.hibernate.type.format.AbstractJsonFormatMapper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hibernate's JSON, arrays, large objects and enums with the settings that the manual recommends. It takes H2's dialect in each mode. */
@Tag("heavy")
class HibernateTypesTest {
    private static final String CITY = "Oslo \"$1\" \\1";
    private static final String STORY = "ä".repeat(100_000);
    private static final byte[] PHOTO = {(byte) 0x9f, (byte) 0x86, 0, '\\', (byte) 0xff};

    enum Size {
        SMALL,
        LARGE
    }

    @Embeddable
    static class Address {
        @Column(nullable = false)
        String city = CITY;

        Integer floor = 3;
        Boolean isOpen = true;

        @Column(precision = 10, scale = 2)
        BigDecimal rent = new BigDecimal("10.25");

        LocalDate since = LocalDate.of(2020, 2, 29);
        UUID token = new UUID(1, 2);
        byte[] key = PHOTO;

        @Enumerated(EnumType.STRING)
        Size door = Size.LARGE;
    }

    @Entity(name = "Shop")
    static class Shop {
        @Id
        int id = 1;

        String town;

        @Embedded
        @JdbcTypeCode(SqlTypes.JSON)
        Address address = new Address();

        @JdbcTypeCode(SqlTypes.JSON)
        String extras = "{\"owner\":\"Ann\",\"rooms\":[\"a\",\"b\"]}";

        String[] tags = {"tea", "a,\"b\""};
        List<Integer> numbers = List.of(3, 1, 2);

        @Enumerated(EnumType.STRING)
        Size[] sizes = {Size.LARGE, Size.SMALL};

        @Lob
        String story = STORY;

        @Lob
        byte[] photo = PHOTO;

        @Enumerated(EnumType.STRING)
        Size named = Size.LARGE;

        Size numbered = Size.LARGE;
    }

    /** Hibernate maps strings and embeddables itself, but demands a mapper. */
    private static final class OnlyStrings extends AbstractJsonFormatMapper {
        @Override
        @SuppressWarnings("TypeParameterUnusedInFormals")
        protected <T> T fromString(CharSequence json, Type type) {
            throw new UnsupportedOperationException(type.getTypeName());
        }

        @Override
        protected <T> String toString(T value, Type type) {
            throw new UnsupportedOperationException(type.getTypeName());
        }
    }

    private SessionFactory sessions;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "MODE=REGULAR",
                "MODE=PostgreSQL",
                "MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE",
                "MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE;DEFAULT_NULL_ORDERING=HIGH",
                "MODE=MySQL",
                "MODE=Oracle"
            })
    void valuesAreStoredAndQueriedUnchanged(String settings) {
        try (SessionFactory opened = new HibernatePersistenceConfiguration("shops")
                .jdbcUrl("jdbc:flotilla:mem:" + UUID.randomUUID() + ";" + settings)
                .managedClass(Shop.class)
                .property("hibernate.query.hql.json_functions_enabled", true)
                .property("hibernate.type.json_format_mapper", new OnlyStrings())
                .property("hibernate.hbm2ddl.halt_on_error", true)
                .schemaToolingAction(Action.CREATE)
                .createEntityManagerFactory()) {
            sessions = opened;
            sessions.inTransaction(session -> session.persist(new Shop()));
            sessions.inTransaction(session -> session.createMutationQuery("update Shop s set s.town = s.address.city")
                    .executeUpdate());

            assertAll(
                    settings,
                    this::checkEntity,
                    selects("town", CITY),
                    selects("address.city", CITY),
                    selects("address.floor", 3),
                    selects("address.isOpen", true),
                    selects("address.rent", new BigDecimal("10.25")),
                    selects("address.since", LocalDate.of(2020, 2, 29)),
                    selects("address.token", new UUID(1, 2)),
                    selects("address.door", Size.LARGE),
                    selects("json_value(extras, '$.owner')", "Ann"),
                    selects("json_value(extras, '$.rooms[1]')", "b"),
                    selects("json_value(json_object('a': town), '$.a')", CITY),
                    finds("json_value(?1, '$.a') = 'b'", "{\"a\":\"b\"}"),
                    selects("json_query(extras, '$.rooms')", "[\"a\",\"b\"]"),
                    selects("json_array(named, id)", "[\"LARGE\",1]"),
                    selects("array_get(tags, 2)", "a,\"b\""),
                    selects("array_to_string(numbers, '-')", "3-1-2"),
                    selects("array_position(numbers, 2)", 3),
                    selects("array_append(tags, 'x')", new String[] {"tea", "a,\"b\"", "x"}),
                    selects("length(story)", STORY.length()),
                    selects("ordinal(named)", 1),
                    selects("string(numbered)", "LARGE"),
                    finds("address.city = ?1", CITY),
                    finds("address.door = ?1", Size.LARGE),
                    finds("array_contains(tags, ?1)", "tea"),
                    finds("array_includes(tags, ?1)", new String[] {"tea"}),
                    finds("sizes = ?1", new Size[] {Size.LARGE, Size.SMALL}),
                    finds("named = ?1", Size.LARGE),
                    finds("numbered in ?1", List.of(Size.LARGE)));
        }
    }

    private void checkEntity() {
        Shop shop = sessions.fromTransaction(session -> session.find(Shop.class, 1));
        assertArrayEquals(values(new Shop()), values(shop));
    }

    private static Object[] values(Shop shop) {
        return new Object[] {
            shop.address.city,
            shop.address.key,
            shop.extras,
            shop.tags,
            shop.numbers,
            shop.sizes,
            shop.story,
            shop.photo,
            shop.named,
            shop.numbered
        };
    }

    private Executable selects(String expression, Object expected) {
        return () -> {
            List<Object> found = sessions.fromTransaction(
                    session -> session.createSelectionQuery("select " + expression + " from Shop", Object.class)
                            .list());
            assertEquals(
                    Arrays.deepToString(new Object[] {expected}), Arrays.deepToString(found.toArray()), expression);
        };
    }

    private Executable finds(String condition, Object parameter) {
        return () -> assertEquals(
                List.of(1),
                sessions.fromTransaction(
                        session -> session.createSelectionQuery("select id from Shop where " + condition, Integer.class)
                                .setParameter(1, parameter)
                                .list()),
                condition);
    }
}
