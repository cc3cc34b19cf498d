-- The columns of PostgreSQL's catalog that the supported clients read. Those with a default are the same in all rows.
-- Columns that begin with "port_" serve the functions.
CREATE TABLE pg_namespace (oid BIGINT PRIMARY KEY, nspname VARCHAR, nspowner BIGINT, port_owner VARCHAR);
CREATE TABLE pg_class (
    oid BIGINT PRIMARY KEY, relname VARCHAR, relnamespace BIGINT, relowner BIGINT, relkind VARCHAR, relam BIGINT,
    relhasindex BOOLEAN DEFAULT TRUE, relchecks INT DEFAULT 1, relhastriggers BOOLEAN DEFAULT TRUE, relhasrules BOOLEAN DEFAULT FALSE,
    relrowsecurity BOOLEAN DEFAULT FALSE, relforcerowsecurity BOOLEAN DEFAULT FALSE, relispartition BOOLEAN DEFAULT FALSE,
    reltablespace BIGINT DEFAULT 0, reloftype BIGINT DEFAULT 0, reltoastrelid BIGINT DEFAULT 0,
    relpersistence VARCHAR DEFAULT 'p', relreplident VARCHAR DEFAULT 'd');
CREATE TABLE pg_attribute (
    attrelid BIGINT, attnum SMALLINT, attname VARCHAR, atttypid BIGINT, atttypmod INT, attnotnull BOOLEAN, atthasdef BOOLEAN,
    attidentity VARCHAR, attgenerated VARCHAR, attisdropped BOOLEAN DEFAULT FALSE, attcollation BIGINT DEFAULT 0,
    PRIMARY KEY (attrelid, attnum));
CREATE TABLE pg_attrdef (adrelid BIGINT, adnum SMALLINT, adbin VARCHAR, PRIMARY KEY (adrelid, adnum));
CREATE TABLE pg_index (
    indexrelid BIGINT PRIMARY KEY, indrelid BIGINT, indisprimary BOOLEAN, indisunique BOOLEAN, indnkeyatts SMALLINT, port_definition VARCHAR,
    indisclustered BOOLEAN DEFAULT FALSE, indisvalid BOOLEAN DEFAULT TRUE, indisreplident BOOLEAN DEFAULT FALSE,
    indimmediate BOOLEAN DEFAULT TRUE, indpred VARCHAR);
CREATE TABLE pg_constraint (
    oid BIGINT PRIMARY KEY, conname VARCHAR, contype VARCHAR, conrelid BIGINT, conindid BIGINT, confrelid BIGINT, port_definition VARCHAR,
    condeferrable BOOLEAN DEFAULT FALSE, condeferred BOOLEAN DEFAULT FALSE, conparentid BIGINT DEFAULT 0);
CREATE TABLE pg_type (
    oid BIGINT PRIMARY KEY, typname VARCHAR, typarray BIGINT, typelem BIGINT, typinput VARCHAR,
    typnamespace BIGINT DEFAULT 11, typtype VARCHAR DEFAULT 'b', typdelim VARCHAR DEFAULT ',', typcollation BIGINT DEFAULT 0);
CREATE TABLE pg_am (oid BIGINT, amname VARCHAR) AS VALUES (2, 'heap'), (403, 'btree');
CREATE TABLE pg_collation (oid BIGINT, collname VARCHAR);
CREATE TABLE port_tables (table_catalog VARCHAR, table_schema VARCHAR, table_name VARCHAR, table_type VARCHAR);
CREATE TABLE port_columns (
    table_catalog VARCHAR, table_schema VARCHAR, table_name VARCHAR, column_name VARCHAR, ordinal_position INT, column_default VARCHAR,
    is_nullable VARCHAR, data_type VARCHAR, character_maximum_length INT, numeric_precision INT, numeric_scale INT, udt_name VARCHAR);
CREATE TABLE port_path (nspname VARCHAR);
CREATE TABLE port_ranks (nspoid BIGINT, r INT);
