-- A commit with row layouts also runs this. Each INSERT stores its rows in another layout.
CREATE TABLE boats (id INT PRIMARY KEY, name VARCHAR(10), berth VARCHAR, crew SMALLINT, kind ENUM('sail', 'motor'), logbook CLOB, CONSTRAINT one_name UNIQUE (name));
CREATE INDEX boats_by_crew ON boats(crew);
SET @created = FLOTILLA_POSITION();
INSERT INTO boats VALUES (1, 'Ada', 'north', 3, 'sail', REPEAT('calm ', 20000)), (2, 'Bea', NULL, -4, 'motor', NULL), (3, 'Cleo', 'south', 3, NULL, 'fog');
ALTER TABLE boats DROP COLUMN berth;
INSERT INTO boats VALUES (4, 'Dora', 5, 'sail', 'rain');
ALTER TABLE boats ADD flag CHAR(2) DEFAULT 'DK' NOT NULL FIRST;
ALTER TABLE boats ALTER COLUMN flag SET DEFAULT 'NO';
INSERT INTO boats(id, name, crew) VALUES (5, 'Edda', 3);
ALTER TABLE boats ALTER COLUMN crew SET DATA TYPE BIGINT;
ALTER TABLE boats ALTER COLUMN name SET DATA TYPE VARCHAR(40);
ALTER TABLE boats ALTER COLUMN kind SET DATA TYPE ENUM('sail', 'motor', 'oars');
INSERT INTO boats(id, name, crew, kind) VALUES (6, 'Flying Dutchman', 5000000000, 'oars'), (7, 'Gerda', 3, 'oars');
ALTER TABLE boats DROP COLUMN logbook;
-- The new column must not show the values of the dropped one with its name.
ALTER TABLE boats ADD berth VARCHAR;
INSERT INTO boats(id, name, crew, berth) VALUES (8, 'Hedda', 5, 'east');
UPDATE boats SET crew = 6 WHERE id = 2;
-- A copy of the table would have rewritten all rows, and caused a RESET.
SELECT SIGNAL('45000', 'the table was copied') FROM FLOTILLA_CHANGES(@created, FLOTILLA_POSITION(), 'boats') WHERE kind = 'RESET';
