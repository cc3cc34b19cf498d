package org.flotilladb.server.cli.dump;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.flotilladb.server.cli.CapturedMain;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("heavy")
class DumpLoaderTest {
    private static final String URL = "jdbc:flotilla:mem:dump-loader";

    @TempDir
    private Path folder;

    private Connection connection;

    @BeforeEach
    void open() throws SQLException {
        connection = DriverManager.getConnection(URL);
    }

    @AfterEach
    void close() throws SQLException {
        run("DROP ALL OBJECTS");
        connection.close();
    }

    @Test
    void postgresDumpKeepsValuesKeysAndSequences() throws Exception {
        String dump = """
                \\restrict abc
                DROP VIEW public.calm;
                DROP TABLE shop."order", public."Crew";
                DROP SEQUENCE public.crew_id_seq;
                CREATE SCHEMA shop;
                CREATE TYPE public.sea AS ENUM ('calm', 'rough');
                CREATE FUNCTION public.f() RETURNS int LANGUAGE sql BEGIN ATOMIC SELECT 1; END;
                CREATE TABLE public."Crew" (id integer NOT NULL, name text DEFAULT 'x'::text, sea public.sea,
                    tags text[], photo bytea, data jsonb, seen timestamp with time zone, rest interval, day date);
                CREATE SEQUENCE public.crew_id_seq AS integer START WITH 1 INCREMENT BY 1 NO MINVALUE CACHE 1;
                CREATE TABLE shop."order" (id bigint NOT NULL, crew integer);
                ALTER TABLE shop."order" ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME shop.s);
                CREATE VIEW public.calm AS SELECT c.id FROM public."Crew" c
                    WHERE ((c.sea = 'calm'::public.sea) AND (c.name ~~ 'a%'::text));
                ALTER TABLE ONLY public."Crew" ALTER COLUMN id SET DEFAULT nextval('public.crew_id_seq'::regclass);
                COPY shop."order" (id, crew) FROM stdin;
                3\t7
                \\.
                COPY public."Crew" (id, name, sea, tags, photo, data, seen, rest, day) FROM stdin;
                7\ta\\tb\\\\N\tcalm\t{"x,y",NULL}\t\\\\x00ff\t{"a": 1}\t2024-01-01 10:00:00+02\t1 day 02:00:00\t0044-03-15 BC
                \\.
                SELECT pg_catalog.setval('public.crew_id_seq', 20, true);
                SELECT pg_catalog.setval('shop.s', 30, false);
                ALTER TABLE ONLY public."Crew" ADD CONSTRAINT crew_pkey PRIMARY KEY (id);
                CREATE UNIQUE INDEX some_names ON public."Crew" USING btree (name) WHERE (id > 1);
                ALTER TABLE ONLY shop."order" ADD CONSTRAINT fk FOREIGN KEY (crew) REFERENCES public."Crew"(id);
                """;
        loadWithLosses("postgresql", dump);
        assertEquals("""
                Loaded 2 rows into 2 tables from dump.sql:
                  1  CREW
                  1  SHOP.ORDER
                Left out:
                  line 7: the function public.f
                """, loadWithLosses("postgresql", dump));
        assertEquals(
                "7|a\tb\\N|[x,y, null]|00ff|{\"a\":1}|2024-01-01 10:00:00+02|INTERVAL '1 02:00:00' DAY TO SECOND|-0043-03-15",
                run("SELECT _ROWID_, name, tags, RAWTOHEX(photo), data, seen, rest, \"DAY\" FROM crew"));
        assertEquals("7", run("SELECT * FROM calm"));
        assertEquals("1", run("SELECT COUNT(*) FROM INFORMATION_SCHEMA.INDEXES WHERE TABLE_NAME = 'ORDER'"));
        assertEquals("21|x", run("SELECT id, name FROM FINAL TABLE (INSERT INTO crew DEFAULT VALUES)"));
        assertEquals("30", run("SELECT id FROM FINAL TABLE (INSERT INTO shop.\"ORDER\" (crew) VALUES (7))"));
        assertThrows(SQLException.class, () -> run("DELETE FROM crew"));
    }

    @Test
    void nocaseKeyKeepsValuesThatDifferBeyondAscii() throws Exception {
        String report = load("sqlite", """
                CREATE TABLE w(word TEXT COLLATE NOCASE PRIMARY KEY, other TEXT COLLATE NOCASE UNIQUE);
                INSERT INTO w VALUES('Ö', 'Ö'), ('ö', 'öl');
                CREATE TABLE c(word TEXT COLLATE NOCASE REFERENCES w ON DELETE CASCADE);
                INSERT INTO c VALUES('Ö');
                """);
        assertTrue(report.contains("W.WORD is case-sensitive"), report);
        run("DELETE FROM w WHERE other = 'öL'");
        assertEquals("Ö|Ö", run("SELECT w.word, c.word FROM w, c"));
        run("INSERT INTO w VALUES ('Öl', 'a'), ('öl', 'b')");
        assertThrows(SQLException.class, () -> run("INSERT INTO w VALUES ('ÖL', 'c')"));
    }

    @Test
    void mysqlDumpLoadsChildrenBeforeParentsAndRawBytes() throws Exception {
        String dump = """
                /*M!999999\\- enable the sandbox mode */
                /*!40103 SET TIME_ZONE='+02:00', @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
                CREATE TABLE `a` (`id` bigint unsigned NOT NULL AUTO_INCREMENT, `b` int, `raw` blob, `on` bit(1),
                  `d` date NOT NULL, `at` timestamp NULL, PRIMARY KEY (`id`), KEY `i` (`b`),
                  CONSTRAINT `fk` FOREIGN KEY (`b`) REFERENCES `b` (`id`)) ENGINE=InnoDB AUTO_INCREMENT=50;
                INSERT INTO `a` VALUES (0,1,_binary '\\0ÿ\\'','\\0','0000-00-00','2024-01-01 10:00:00');
                CREATE TABLE `b` (`id` int NOT NULL, `n` bigint unsigned, KEY `i` (`n`));
                INSERT INTO `b` VALUES (1,18446744073709551615);
                ALTER TABLE `b` ADD PRIMARY KEY (`id`), MODIFY `id` int NOT NULL AUTO_INCREMENT;
                DELIMITER ;;
                /*!50003 CREATE*/ /*!50003 TRIGGER t BEFORE INSERT ON a FOR EACH ROW BEGIN SET @x=1; END */;;
                DELIMITER ;
                /*!50001 CREATE VIEW `v` AS select `b`.`id` / 2 = 0.5 AS `half`,concat('a',NULL) AS `c` from `b` */;
                """;
        assertEquals("""
                Loaded 2 rows into 2 tables from dump.sql:
                  1  A
                  1  B
                Lost:
                  line 4: the zero date in 1 row of A.D, which becomes NULL
                Changed:
                  line 7: B.N has the type NUMERIC(20, 0) because of the value 18446744073709551615 in line 8
                  line 7: I of B is named B_I, because the name is in use
                Left out:
                  line 11: the trigger t
                """, shell(0, dump.getBytes(ISO_8859_1), "--dialect", "mysql", "--accept-losses"));
        assertEquals(
                "0|00ff27|FALSE|null|2024-01-01 10:00:00+02", run("SELECT id, RAWTOHEX(raw), \"ON\", d, at FROM a"));
        assertEquals("TRUE|null", run("SELECT * FROM v"));
        assertEquals("50", run("SELECT id FROM FINAL TABLE (INSERT INTO a (b) VALUES (1))"));
        assertEquals("2", run("SELECT id FROM FINAL TABLE (INSERT INTO b (id) VALUES (NULL))"));
        assertThrows(SQLException.class, () -> run("DELETE FROM b"));
    }

    @Test
    void mysqlScriptNumbersZeroAndTakesNumbersAsPositionsOfLabels() throws Exception {
        load("mysql", """
                CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, size enum('2','1','large'));
                INSERT INTO t VALUES (5, '1'), (0, 1), (0, 3);
                """);
        assertEquals("5|1\n6|2\n7|large", run("SELECT * FROM t ORDER BY id"));
    }

    @Test
    void onlyTheStatementThatAsksForItSkipsDuplicates() throws Exception {
        String error = fail("mysql", """
                CREATE TABLE t (id int PRIMARY KEY);
                INSERT IGNORE INTO t VALUES (1), (1);
                INSERT INTO t VALUES (1);
                """);
        assertTrue(error.contains("dump.sql, line 3: "), error);
    }

    @Test
    void sqliteColumnsGetTypesThatHoldTheirValues() throws Exception {
        String report = load("sqlite", """
                BEGIN TRANSACTION;
                CREATE TABLE [t] (id INTEGER PRIMARY KEY AUTOINCREMENT, n INT, price DECIMAL(5,2), code,
                  at DATETIME DEFAULT CURRENT_TIMESTAMP, parent REFERENCES t, twice INT AS (id * 2));
                INSERT INTO t VALUES(1,1,0.98999999999999999111,'007','2024-01-01 10:00:00',9);
                INSERT INTO t VALUES(2,'many',1.2339999999999999857,7,NULL,1);
                DELETE FROM sqlite_sequence;
                INSERT INTO sqlite_sequence VALUES('t',8);
                CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT CASE WHEN 1 THEN 2 END; END;
                CREATE VIEW outer_view AS SELECT * FROM inner_view;
                CREATE VIEW inner_view AS SELECT id FROM t WHERE n == 'many';
                COMMIT;
                """);
        assertTrue(report.contains("line 2: T.N has the type VARCHAR because of the value 'many' in line 5"), report);
        assertTrue(report.contains("line 3: a foreign key of T has rows without a parent in T"), report);
        assertThrows(SQLException.class, () -> run("UPDATE t SET parent = 8 WHERE id = 2"));
        assertEquals("1|0.99|007|2\nmany|1.234|7|4", run("SELECT n, price, code, twice FROM t ORDER BY id"));
        assertEquals("2", run("SELECT * FROM outer_view"));
        assertEquals("9|TRUE", run("SELECT id, at IS NOT NULL FROM FINAL TABLE (INSERT INTO t DEFAULT VALUES)"));
    }

    @Test
    void rowsFillExistingTablesInAnyOrder() throws Exception {
        run("CREATE TABLE p (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY); CREATE TABLE c (p INT REFERENCES p)");
        load("postgresql", "INSERT INTO c VALUES (4); INSERT INTO p VALUES (4), (4) ON CONFLICT DO NOTHING;");
        assertEquals("5", run("SELECT id FROM FINAL TABLE (INSERT INTO p DEFAULT VALUES)"));
        assertThrows(SQLException.class, () -> run("INSERT INTO c VALUES (6)"));
    }

    @Test
    void longValuesBecomeLargeObjects() throws Exception {
        String text = "x".repeat(ColumnType.MAX_INLINE_LENGTH + 1);
        String report = load("sqlite", "CREATE TABLE t (v TEXT); INSERT INTO t VALUES ('" + text + "');");
        assertTrue(report.contains("T.V has the type CLOB"), report);
        assertEquals(text, run("SELECT v FROM t"));
    }

    @Test
    void errorInBatchNamesLineOfItsRow() throws Exception {
        String errors = fail("mysql", "CREATE TABLE t (id int PRIMARY KEY);\nINSERT INTO t VALUES\n(1),\n(1),\n(2);");
        assertTrue(errors.startsWith("Error: dump.sql, line 4: Unique index or primary key violation"), errors);
    }

    @Test
    void faultyDumpChangesNothing() throws Exception {
        String table = "CREATE TABLE t (id int);\n";
        assertEquals(
                "Error: dump.sql, line 4: the dump is cut off: it ends within the rows of COPY; create or copy the dump"
                        + " again\nNothing was loaded.\n",
                fail("postgresql", table + "COPY t (id) FROM stdin;\n1\n"));
        assertTrue(fail("postgresql", table + "\\i rows.sql\n").contains("line 2: the client command \\i"));
        assertTrue(fail("mysql", table + "INSERT INTO t VALUES (1, 2);").contains("2 values for 1 column"));
        assertTrue(fail("mysql", table + "DROP TABLE IF EXISTS T;").contains("differ in case"));
        assertTrue(fail("sqlite", "").contains("the dump is empty"));
        assertEquals("", run("SHOW TABLES"));
    }

    @Test
    void dumpDoesNotDropTableThatOthersNeed() throws Exception {
        run("CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT REFERENCES p); INSERT INTO p VALUES (1)");
        fail("mysql", "DROP TABLE IF EXISTS p; CREATE TABLE p (id int);");
        assertEquals("1", run("SELECT * FROM p"));
    }

    @Test
    void loaderReadsGzipUtf16AndByteOrderMark() throws Exception {
        String dump = "CREATE TABLE IF NOT EXISTS t (v text);\r\nCOPY t (v) FROM stdin;\r\né\r\n\\.\r\n";
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(compressed)) {
            out.write(dump.getBytes(UTF_8));
        }
        shell(0, compressed.toByteArray(), "--dialect", "postgresql");
        shell(0, dump.getBytes(UTF_16), "--dialect", "postgresql");
        assertTrue(shell(1, dump.getBytes(UTF_16LE), "--dialect", "postgresql").contains("--encoding"));
        shell(0, dump.getBytes(UTF_16LE), "--dialect", "postgresql", "--encoding", "UTF-16LE");
        load("postgresql", "\uFEFF" + dump);
        byte[] cutOff = Arrays.copyOf(compressed.toByteArray(), compressed.size() - 12);
        assertTrue(shell(1, cutOff, "--dialect", "postgresql").contains("is cut off or damaged"));
        assertEquals("é\né\né\né", run("SELECT v FROM t"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "mysql", "sqlite"})
    void encodingIsThatOfTheMarkOrTheOption(String dialect) throws Exception {
        String dump = "CREATE TABLE IF NOT EXISTS t (v text); INSERT INTO t VALUES ('Łódź');";
        byte[] polish = dump.getBytes("windows-1250");
        assertTrue(shell(1, polish, "--dialect", dialect).contains("--encoding"));
        shell(0, polish, "--dialect", dialect, "--encoding", "windows-1250");
        shell(0, ("SET NAMES latin1; " + dump).getBytes(UTF_16), "--dialect", dialect);
        assertEquals("Łódź\nŁódź", run("SELECT v FROM t"));
    }

    @Test
    void generatedColumnsKeepValuesOfPostgres() throws Exception {
        String report = loadWithLosses("postgresql", """
                CREATE TABLE t (n integer, missing integer, d date, v text,
                    a double precision GENERATED ALWAYS AS (log((n)::double precision)) STORED,
                    b integer GENERATED ALWAYS AS (GREATEST(missing, 3)) STORED,
                    c integer GENERATED ALWAYS AS (EXTRACT(dow FROM d)) STORED,
                    e text GENERATED ALWAYS AS (regexp_replace(v, 'a'::text, 'b'::text)) STORED);
                INSERT INTO t (n, d, v) VALUES (100, '2024-01-07', 'aa');
                """);
        assertEquals("2.0|3|0", run("SELECT a, b, c FROM t"));
        assertTrue(report.contains("regexp_replace has another meaning"), report);
    }

    @Test
    void expressionsKeepTheirMeaningOrAreListed() throws Exception {
        String report = loadWithLosses("postgresql", """
                CREATE FUNCTION public.quarter(d date) RETURNS integer LANGUAGE sql AS $$ select 9 $$;
                CREATE TABLE public.t (id integer, weight numeric, sent date, city text,
                    label text GENERATED ALWAYS AS (((weight)::text || ' kg'::text)) STORED,
                    code text GENERATED ALWAYS AS (((id)::text || "left"(city, 2))) STORED,
                    wk integer GENERATED ALWAYS AS (EXTRACT(week FROM sent)) STORED,
                    fiscal integer GENERATED ALWAYS AS (public.quarter(sent)) STORED,
                    tail text GENERATED ALWAYS AS ("right"(city, '-1'::integer)) STORED,
                    stamp text DEFAULT to_char(now(), 'IW'::text),
                    CONSTRAINT letters CHECK ((city ~ '^[[:alpha:]&]+$'::text)),
                    CONSTRAINT words CHECK ((city ~ '\\ya'::text)));
                CREATE VIEW public.first AS SELECT t.id FROM public.t ORDER BY t.weight, t.id DESC LIMIT 1;
                CREATE VIEW public.cities AS SELECT string_agg(t.city, ','::text ORDER BY t.wk IS NULL, t.weight DESC) AS c FROM public.t;
                CREATE VIEW public.weeks AS SELECT date_trunc('week'::text, t.sent) AS w FROM public.t;
                INSERT INTO public.t (id, weight, sent, city) VALUES (1, 10, '2023-12-31', 'Köln'), (2, NULL, '2024-01-01', 'A&B');
                """);
        assertEquals("1Kö|52|null|null|null", run("SELECT code, wk, label, fiscal, tail FROM t WHERE id = 1"));
        assertEquals("1|A&B,Köln", run("SELECT * FROM first, cities"));
        assertThrows(SQLException.class, () -> run("INSERT INTO t (city) VALUES ('a' || CHAR(10))"));
        for (String part : List.of(
                "T.LABEL, which the dump leaves to its expression: the conversion of WEIGHT to text",
                "it calls the function quarter of the dump",
                "the function right may have another result",
                "the default of T.STAMP: the function to_char",
                "the check WORDS of T: the regular expression",
                "the view WEEKS needs a test: the function date_trunc")) {
            assertTrue(report.contains(part), part + " in " + report);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '@', quoteCharacter = '"', textBlock = """
            postgresql @ length(c)                         @ LENGTH of C
            postgresql @ (c)::text || 'x'                  @ the conversion of C to text
            postgresql @ (f)::integer                      @ the conversion to an integer of F
            postgresql @ round(f)                          @ ROUND of F
            postgresql @ (CURRENT_DATE - d)                @ - of D
            postgresql @ s AT TIME ZONE 'Europe/Berlin'    @ AT TIME ZONE
            mysql      @ d + 1                             @ + of D
            sqlite     @ sum(i) / count(*)                 @ the division of a sum
            sqlite     @ n / 2                             @ / of N
            sqlite     @ f % 2                             @ % of F
            sqlite     @ s > '2024-01-01 12:00:00'         @ > of S
            sqlite     @ ln < 10                           @ the comparison of LN with a number
            sqlite     @ ln < '10'                         @
            postgresql @ (ln)::text || ' ' || i            @
            postgresql @ d - '1 day'::interval             @
            postgresql @ timezone('utc'::text, now())      @
            postgresql @ now() AT TIME ZONE 'utc'::text    @
            sqlite     @ i / 2 + f / 2                     @
            """)
    void operationIsListedOnlyIfItDiffersForItsOperands(String dialect, String expression, String doubt)
            throws Exception {
        String report = load(
                dialect,
                "CREATE TABLE t (c char(5), f double precision, d date, s timestamp, i integer,"
                        + " n decimal(9, 2), ln text); CREATE VIEW v AS SELECT " + expression + " AS x FROM t;");
        assertTrue(doubt == null ? !report.contains("the view") : report.contains("needs a test: " + doubt), report);
    }

    @Test
    void columnNamedIntervalTurnsOffNoCheck() throws Exception {
        String report =
                load("sqlite", "CREATE TABLE t (interval integer, n decimal(9, 2), CHECK (t.interval + n / 2 > 0));");
        assertTrue(report.contains("/ of N"), report);
    }

    @Test
    void defaultsKeepTheirTimesAndZones() throws Exception {
        loadWithLosses("postgresql", """
                CREATE TABLE t (id int, a timestamp DEFAULT '2024-1-2 03:04', b timestamptz DEFAULT '0044-03-15 10:00:00+00:53:28 BC',
                    c timetz DEFAULT '01:02+03', d date DEFAULT '12345-01-01', e timestamp[] DEFAULT '{2024-01-02,infinity}');
                INSERT INTO t (id) VALUES (1);
                INSERT INTO t VALUES (1, '2024-1-2 03:04', '0044-03-15 10:00:00+00:53:28 BC', '01:02+03', '12345-01-01', '{2024-01-02,infinity}');
                """);
        assertEquals(
                "1|2024-01-02 03:04:00|-0043-03-15 10:00:00+00:53:28|01:02:00+03|12345-01-01|[2024-01-02 00:00:00, 999999999-12-31 00:00:00]",
                run("SELECT DISTINCT * FROM t"));
    }

    @Test
    void timesMayHaveHalvesOfTheDayOrUtc() throws Exception {
        load("postgresql", """
                CREATE TABLE t (a timestamp, b timestamptz);
                INSERT INTO t VALUES ('2024-01-02 1:05 PM', '2024-01-02 03:04:05 UTC');
                """);
        assertEquals("2024-01-02 13:05:00|2024-01-02 03:04:05+00", run("SELECT * FROM t"));
    }

    @Test
    void defaultHasTheTimeZoneOfTheDump() throws Exception {
        load("mysql", """
                SET TIME_ZONE='+09:30';
                CREATE TABLE d (id int, ts timestamp NULL DEFAULT '2020-01-01 00:00:00');
                SET TIME_ZONE='+00:00';
                INSERT INTO d (id) VALUES (1);
                """);
        assertEquals("2020-01-01 00:00:00+09:30", run("SELECT ts FROM d"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '@', quoteCharacter = '"', textBlock = """
            postgresql @ USING btree (lower((a)::text)) WHERE (b IS NULL)
            postgresql @ USING btree (((doc ->> 'k'::text)) DESC, lower((a)::text) text_pattern_ops)
            postgresql @ USING btree (n) WHERE ((b IS NULL) AND (n > 0))
            sqlite     @ (n + 1) WHERE b IS NULL
            sqlite     @ (n) WHERE n = 1
            """)
    void indexKeepsItsExpressionAndCondition(String dialect, String index) throws Exception {
        load(
                dialect,
                "CREATE TABLE t (a varchar(9), b int, n int, doc json); INSERT INTO t VALUES ('x', NULL, 1, '{\"k\": 1}'); CREATE UNIQUE INDEX u ON t "
                        + index + ";");
        run("INSERT INTO t (a, b, n) VALUES ('x', 1, 2), ('x', 1, 2)");
        assertEquals(
                "23505",
                assertThrows(
                                SQLException.class,
                                () -> run("INSERT INTO t SELECT UPPER(a), b, n, doc FROM t WHERE n = 1"))
                        .getSQLState());
    }

    @Test
    void textColumnOfSqliteKeepsTheCurrentTimeAsItsDefault() throws Exception {
        load(
                "sqlite",
                "CREATE TABLE d (id integer, made text DEFAULT CURRENT_TIMESTAMP); INSERT INTO d (id) VALUES (1);");
        assertTrue(run("SELECT made FROM d").matches("\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '@', quoteCharacter = '"', textBlock = """
            postgresql @ the values of T.B       @ (a text, b text GENERATED ALWAYS AS (initcap(a)) STORED); INSERT INTO t (a) VALUES ('x')
            postgresql @ the default of T.B      @ (a text, b text DEFAULT initcap('x')); INSERT INTO t (a) VALUES ('x')
            postgresql @ the expression of T.B   @ (a text, b text GENERATED ALWAYS AS (initcap(a)) STORED UNIQUE)
            postgresql @ large objects           @ (a oid); SELECT pg_catalog.lo_create('1')
            postgresql @ infinity in 1 row       @ (a date); INSERT INTO t VALUES ('infinity')
            postgresql @ the key U of T          @ (a text); CREATE UNIQUE INDEX u ON t (initcap(a))
            postgresql @ the key U of T          @ (a text); CREATE UNIQUE INDEX u ON t (a) WHERE initcap(a) = 'A'
            postgresql @ EXCLUDE                 @ (a int); ALTER TABLE t ADD CONSTRAINT e EXCLUDE USING gist (a WITH =)
            postgresql @ MATCH FULL              @ (a int, b int, UNIQUE (a, b), FOREIGN KEY (b, a) REFERENCES t (a, b) MATCH FULL)
            postgresql @ a single partition      @ (a int) PARTITION BY LIST (a); CREATE TABLE p PARTITION OF t DEFAULT; CREATE UNIQUE INDEX u ON p (a)
            postgresql @ COLLATE ci              @ (z int); CREATE COLLATION ci (deterministic = false); CREATE TABLE u (a text COLLATE ci UNIQUE)
            postgresql @ what this statement     @ (a int); DO $$ BEGIN INSERT INTO t VALUES (1); END $$
            postgresql @ have no unique key      @ (a numeric(5, 2) REFERENCES kept (n))
            postgresql @ digits of 1.239         @ (a int); INSERT INTO kept (n) VALUES (1.239)
            postgresql @ which KEPT.S rounds     @ (a int); INSERT INTO kept (s) VALUES ('10:00:00.5')
            postgresql @ which KEPT.D rounds     @ (a int); INSERT INTO kept (d) VALUES ('{1.5,1.25}')
            mysql      @ the zero date in 1 row  @ (a date); INSERT INTO t VALUES ('0000-00-00')
            mysql      @ the prefix in           @ (a varchar(99), UNIQUE KEY (a(9)))
            mysql      @ have no unique key      @ (a int, b int, KEY (a), FOREIGN KEY (b) REFERENCES t (a))
            mysql      @ key that ignores case   @ (a varchar(9) UNIQUE); INSERT INTO t VALUES ('ali'), ('alı')
            sqlite     @ a foreign key of T      @ (a int REFERENCES missing)
            sqlite     @ COLLATE NOCASE          @ (a text); CREATE UNIQUE INDEX u ON t (a COLLATE NOCASE)
            sqlite     @ a key of T              @ (a text UNIQUE); INSERT INTO t VALUES ('LONG')
            """)
    void dumpWithALossChangesNothingUnlessTheUserAcceptsIt(String dialect, String loss, String rest) throws Exception {
        run("CREATE TABLE t (old INT) AS VALUES 1; CREATE TABLE kept (n NUMERIC(5, 2), s TIME, d DECFLOAT(2) ARRAY)");
        String dump = "DROP TABLE t; CREATE TABLE t "
                + rest.replace("LONG", "x".repeat(ColumnType.MAX_INLINE_LENGTH + 1)) + ";";
        String refusal = fail(dialect, dump);
        assertTrue(
                refusal.contains(loss)
                        && refusal.contains("Nothing was loaded. Correct the dump, or add --accept-losses"),
                refusal);
        assertEquals("1|0", run("SELECT old, (SELECT COUNT(*) FROM kept) FROM t"));
        String report = loadWithLosses(dialect, dump);
        assertTrue(report.substring(report.indexOf("Lost:")).contains(loss), report);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"DATABASE_TO_LOWER=TRUE;MODE=PostgreSQL", "DATABASE_TO_UPPER=FALSE", "NON_KEYWORDS=VALUE,YEAR"})
    void settingsOfTheDatabaseCauseNoLoss(String settings) {
        String dump = "CREATE TABLE t (id int PRIMARY KEY, value int, n int GENERATED ALWAYS AS (id * value) STORED);"
                + " INSERT INTO t (id, value) VALUES (2, 3); SELECT n FROM t";
        String url = "jdbc:flotilla:mem:dump" + settings.length() + ";" + settings;
        CapturedMain run = CapturedMain.run("shell", url, "-c", dump, "--dialect", "postgresql");
        assertTrue(run.code() == 0 && run.out().endsWith("6\n"), run::toString);
    }

    @Test
    void keysThatFlotillaKeepsAreNoLoss() throws Exception {
        run("CREATE TABLE kept (id INT PRIMARY KEY, \"u v\" INT UNIQUE)");
        load("postgresql", """
                CREATE TABLE t (a int PRIMARY KEY REFERENCES kept, b int REFERENCES kept ("u v")) PARTITION BY LIST (a);
                CREATE TABLE p PARTITION OF t DEFAULT;
                ALTER TABLE p ADD PRIMARY KEY (a);
                """);
        load("mysql", """
                CREATE TABLE u (mail varchar(9) UNIQUE, token varchar(9) COLLATE utf8mb4_bin UNIQUE) DEFAULT CHARSET=utf8mb4;
                CREATE TABLE v (mail varchar(9), FOREIGN KEY (mail) REFERENCES u (mail));
                INSERT INTO u VALUES ('a', 'x'), ('b', 'X');
                INSERT INTO v VALUES ('A');
                """);
        assertThrows(SQLException.class, () -> run("INSERT INTO u VALUES ('B', 'y')"));
        assertThrows(SQLException.class, () -> run("DELETE FROM u WHERE mail = 'a'"));
    }

    @Test
    void largeTableGetsItsIndexesAfterTheRows() throws Exception {
        StringBuilder dump = new StringBuilder(
                "CREATE TABLE t (id int PRIMARY KEY, g int, p int REFERENCES t);\nCOPY t FROM stdin;\n");
        for (int i = 0; i < 12_000; i++) {
            dump.append(i).append('\t').append(i % 7).append('\t').append(i / 2).append('\n');
        }
        String report = load("postgresql", dump + "\\.\nCREATE INDEX by_g ON t (g);");
        assertTrue(report.contains("Nothing was left out"), report);
        assertEquals(
                "1715|2",
                run("SELECT COUNT(*), (SELECT COUNT(*) FROM t WHERE p = 5) FROM t USE INDEX (by_g) WHERE g = 0"));
        assertEquals("", run("SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'"));
    }

    @Test
    void generatedColumnIsComputedOnlyIfItGivesTheValuesOfTheDump() throws Exception {
        String report = load("mysql", """
                CREATE TABLE t (n int, same int AS (n * 2) STORED, other int AS (n * 3) STORED, KEY (same));
                INSERT INTO t VALUES (1, 2, 3), (2, 4, 7), (3, DEFAULT, 9);
                """);
        run("INSERT INTO t (n) VALUES (4)");
        assertEquals("2|3\n4|7\n6|9\n8|null", run("SELECT same, other FROM t ORDER BY n"));
        assertTrue(
                report.contains("T.OTHER, which keeps the values of the dump: Flotilla computes other values"), report);
    }

    @Test
    void viewThatFailsWithTheRowsIsLeftOutWithThoseThatUseIt() throws Exception {
        String report = load("sqlite", """
                CREATE TABLE t (n INT);
                INSERT INTO t VALUES (0);
                CREATE VIEW shares AS SELECT 1 / n AS share FROM t;
                CREATE VIEW total AS SELECT count(*) FROM shares;
                """);
        assertTrue(report.contains("the view SHARES: Division by zero") && report.contains("the view TOTAL"), report);
        assertEquals("T|PUBLIC", run("SHOW TABLES"));
        report = load("postgresql", """
                CREATE TABLE d (a date, b date);
                INSERT INTO d VALUES ('2024-01-01', '2024-01-31');
                CREATE VIEW weeks AS SELECT b - a AS w, (COALESCE(b, a) - a) / 7.0 AS x FROM d;
                CREATE VIEW days AS SELECT (d.b - d.a) / 7 AS w FROM d;
                """);
        assertTrue(report.contains("the view WEEKS"), report);
        assertEquals("4", run("SELECT * FROM days"));
    }

    @Test
    void loadIsAJobInFlotillaAndAlsoFillsPlainH2() throws Exception {
        String dump =
                "CREATE TABLE t (id int PRIMARY KEY DEFAULT 3, n int); INSERT IGNORE INTO t VALUES (1, 1 + 1), (1, 1 + 1), ();";
        load("mysql", dump);
        assertEquals("1|2\n3|null", run("SELECT * FROM t"));
        assertEquals("DONE", run("SELECT state FROM FLOTILLA.JOBS ORDER BY job_id DESC LIMIT 1"));
        CapturedMain plain = CapturedMain.run("shell", "jdbc:h2:mem:", "-c", dump, "--dialect", "mysql");
        assertTrue(plain.err().startsWith("Loaded 2 rows"), plain.err());
    }

    @Test
    void copyFollowsItsOptions() throws Exception {
        load("postgresql", """
                CREATE TABLE t (a text, b text[]);
                COPY t FROM stdin WITH (FORMAT csv, HEADER true, DELIMITER ';');
                a;b
                "1;""x""
                y\\";
                "";{\u3000a}
                \\.
                COPY t FROM stdin WITH DELIMITER AS '|' NULL AS 'nil';
                nil\\||nil
                \\.
                """);
        assertEquals("1;\"x\"\ny\\|null\n|[\u3000a]\nnil||null", run("SELECT * FROM t"));
        assertTrue(
                fail("postgresql", "COPY t FROM stdin (FORCE_NULL (a));\n\\.\n").contains("the option FORCE_NULL"));
    }

    @Test
    void encodingOfAnOldClientHoldsOnlyForItsView() throws Exception {
        String dump = """
                SET @saved = @@character_set_client;
                SET character_set_client = cp850;
                CREATE VIEW a AS SELECT '\u0082' AS e;
                SET character_set_client = sjis;
                CREATE VIEW b AS SELECT 'x' AS e;
                SET character_set_client = @saved;
                """;
        shell(0, dump.getBytes(ISO_8859_1), "--dialect", "mysql");
        assertEquals("é|x", run("SELECT * FROM a, b"));
        assertTrue(fail("mysql", "SET NAMES sjis; SELECT 'é';").contains("the encoding sjis of the dump is not known"));
    }

    @Test
    void descendingSequencesContinue() throws Exception {
        load("postgresql", """
                CREATE SEQUENCE down START WITH -1 INCREMENT BY -1 NO MINVALUE NO MAXVALUE CACHE 1;
                CREATE TABLE t (id bigint GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME s INCREMENT BY -1));
                SELECT pg_catalog.setval('down', -5, true);
                SELECT pg_catalog.setval('s', -7, true);
                """);
        run("INSERT INTO t DEFAULT VALUES");
        assertEquals("-6|-8", run("SELECT NEXT VALUE FOR down, id FROM t"));
    }

    @Test
    void replaceKeepsNoValueOfOldRow() throws Exception {
        load("mysql", """
                CREATE TABLE t (id int PRIMARY KEY, v int, w int DEFAULT 4, x int, y int AS (v + 1));
                INSERT INTO t (id, v, w, x) VALUES (1, 1, 9, 9);
                REPLACE INTO t (id, v) VALUES (1, 5);
                """);
        assertEquals("1|5|4|null|6", run("SELECT * FROM t"));
        load("mysql", "REPLACE INTO t (id, x) VALUES (1, 7);");
        assertEquals("1|null|4|7|null", run("SELECT * FROM t"));
    }

    @Test
    void dumpOfSeveralPostgresDatabasesLoadsNothing() throws Exception {
        String table = "DROP TABLE IF EXISTS t;\nCREATE TABLE t (v integer);\n";
        String error = fail("postgresql", "\\connect one\n" + table + "\\connect two\n" + table);
        assertTrue(error.contains("line 6: the dump has tables of several databases"), error);
        load("postgresql", "\\connect template1\n\\connect one\n" + table + "\\connect postgres\n");
    }

    @Test
    void shellNamesDialectOfDump() throws Exception {
        String dump = "PRAGMA foreign_keys=OFF;\n";
        String advice = "dump.sql looks like a dump of SQLite; load it with --dialect sqlite\n";
        assertTrue(shell(1, dump.getBytes(UTF_8)).endsWith("Hint: " + advice));
        assertEquals("flotilla: " + advice, fail("mysql", dump));
        assertTrue(shell(2, new byte[0], "--dialect", "oracle").contains("there are postgresql, mysql and sqlite"));
    }

    private String load(String dialect, String dump) throws IOException {
        return shell(0, dump.getBytes(UTF_8), "--dialect", dialect);
    }

    private String loadWithLosses(String dialect, String dump) throws IOException {
        return shell(0, dump.getBytes(UTF_8), "--dialect", dialect, "--accept-losses");
    }

    private String fail(String dialect, String dump) throws IOException {
        return shell(1, dump.getBytes(UTF_8), "--dialect", dialect);
    }

    private String shell(int expectedCode, byte[] dump, String... option) throws IOException {
        String file = Files.write(folder.resolve("dump.sql"), dump).toString();
        CapturedMain run = CapturedMain.run(Stream.concat(Stream.of("shell", URL, "-f", file), Stream.of(option))
                .toArray(String[]::new));
        assertEquals(expectedCode, run.code(), run.err());
        return run.err().replace(file, "dump.sql");
    }

    private String run(String sql) throws SQLException {
        StringJoiner rows = new StringJoiner("\n");
        try (Statement statement = connection.createStatement()) {
            ResultSet result = statement.execute(sql) ? statement.getResultSet() : null;
            while (result != null && result.next()) {
                StringJoiner row = new StringJoiner("|");
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(result.getString(i));
                }
                rows.add(row.toString());
            }
        }
        return rows.toString();
    }
}
