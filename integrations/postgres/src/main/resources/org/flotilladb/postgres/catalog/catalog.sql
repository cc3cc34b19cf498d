-- The columns of PostgreSQL's catalog that the supported clients read. Those with a default are the same in all rows.
CREATE TABLE pg_namespace (oid BIGINT PRIMARY KEY, nspname VARCHAR UNIQUE, nspowner BIGINT);
CREATE TABLE pg_class (
    oid BIGINT PRIMARY KEY, relname VARCHAR, relnamespace BIGINT, relowner BIGINT, relkind VARCHAR, relam BIGINT, relpersistence VARCHAR,
    relreplident VARCHAR, relhasindex BOOLEAN, relchecks SMALLINT, relhastriggers BOOLEAN, relhasrules BOOLEAN,
    relrowsecurity BOOLEAN DEFAULT FALSE, relforcerowsecurity BOOLEAN DEFAULT FALSE, relispartition BOOLEAN DEFAULT FALSE,
    reltablespace BIGINT DEFAULT 0, reloftype BIGINT DEFAULT 0, reltoastrelid BIGINT DEFAULT 0, reloptions VARCHAR ARRAY, relpartbound VARCHAR);
CREATE INDEX ON pg_class (relname);
CREATE TABLE pg_attribute (
    attrelid BIGINT, attnum SMALLINT, attname VARCHAR, atttypid BIGINT, atttypmod INT, attcollation BIGINT, attnotnull BOOLEAN,
    atthasdef BOOLEAN, attidentity VARCHAR, attgenerated VARCHAR, attisdropped BOOLEAN DEFAULT FALSE, PRIMARY KEY (attrelid, attnum));
CREATE TABLE pg_attrdef (adrelid BIGINT, adnum SMALLINT, adbin VARCHAR, PRIMARY KEY (adrelid, adnum));
-- The vectors of PostgreSQL count from 0, so they are texts here, which have no subscripts.
CREATE TABLE pg_index (
    indexrelid BIGINT PRIMARY KEY, indrelid BIGINT, indisprimary BOOLEAN, indisunique BOOLEAN, indnkeyatts SMALLINT, indkey VARCHAR,
    indoption VARCHAR, indpred VARCHAR, indisclustered BOOLEAN DEFAULT FALSE, indisvalid BOOLEAN DEFAULT TRUE, indisreplident BOOLEAN DEFAULT FALSE,
    indimmediate BOOLEAN DEFAULT TRUE);
CREATE INDEX ON pg_index (indrelid);
CREATE TABLE pg_constraint (
    oid BIGINT PRIMARY KEY, conname VARCHAR, connamespace BIGINT, contype VARCHAR, conrelid BIGINT, conindid BIGINT, confrelid BIGINT,
    condeferrable BOOLEAN DEFAULT FALSE, condeferred BOOLEAN DEFAULT FALSE, conparentid BIGINT DEFAULT 0);
CREATE INDEX ON pg_constraint (conrelid);
CREATE TABLE pg_sequence (
    seqrelid BIGINT PRIMARY KEY, seqtypid BIGINT, seqstart BIGINT, seqincrement BIGINT, seqmax BIGINT, seqmin BIGINT, seqcache BIGINT,
    seqcycle BOOLEAN);
CREATE TABLE pg_description (objoid BIGINT, classoid BIGINT, objsubid INT, description VARCHAR, PRIMARY KEY (objoid, objsubid));
CREATE TABLE pg_trigger (
    oid BIGINT, tgname VARCHAR, tgrelid BIGINT, tgenabled VARCHAR DEFAULT 'O', tgisinternal BOOLEAN DEFAULT FALSE, tgparentid BIGINT DEFAULT 0);
CREATE TABLE pg_type (
    oid BIGINT PRIMARY KEY, typname VARCHAR, typarray BIGINT, typelem BIGINT, typinput VARCHAR, typcollation BIGINT,
    typnamespace BIGINT DEFAULT 11, typtype VARCHAR DEFAULT 'b', typdelim VARCHAR DEFAULT ',', typbasetype BIGINT DEFAULT 0,
    typtypmod INT DEFAULT -1, typnotnull BOOLEAN DEFAULT FALSE, typdefault VARCHAR);
CREATE TABLE pg_am (oid BIGINT, amname VARCHAR) AS VALUES (2, 'heap'), (403, 'btree');
CREATE TABLE pg_collation (oid BIGINT, collname VARCHAR, collnamespace BIGINT) AS VALUES (100, 'default', 11);
CREATE TABLE pg_tablespace (oid BIGINT, spcname VARCHAR) AS VALUES (1663, 'pg_default');

-- Flotilla has none of these objects. To a client, an ENUM is a text.
CREATE TABLE pg_enum (oid BIGINT, enumtypid BIGINT, enumsortorder REAL, enumlabel VARCHAR);
CREATE TABLE pg_extension (oid BIGINT, extname VARCHAR, extnamespace BIGINT, extversion VARCHAR);
CREATE TABLE pg_inherits (inhrelid BIGINT, inhparent BIGINT, inhseqno INT, inhdetachpending BOOLEAN);
CREATE TABLE pg_opclass (oid BIGINT, opcname VARCHAR, opcdefault BOOLEAN);
CREATE TABLE pg_policy (
    polname VARCHAR, polrelid BIGINT, polcmd VARCHAR, polpermissive BOOLEAN, polroles BIGINT ARRAY, polqual VARCHAR, polwithcheck VARCHAR);
CREATE TABLE pg_publication (oid BIGINT, pubname VARCHAR, puballtables BOOLEAN);
CREATE TABLE pg_publication_rel (prpubid BIGINT, prrelid BIGINT);
CREATE TABLE pg_statistic_ext (oid BIGINT, stxrelid BIGINT, stxname VARCHAR, stxnamespace BIGINT, stxstattarget INT, stxkind VARCHAR ARRAY);

-- These serve CatalogRewriter, and the views below.
CREATE TABLE port_ancestors (relid BIGINT, depth BIGINT);
CREATE TABLE port_ranks (nspoid BIGINT, r INT);
CREATE TABLE port_roles (oid BIGINT, rolname VARCHAR);
CREATE TABLE port_owned (
    objid BIGINT, refobjid BIGINT, refobjsubid INT, classid BIGINT DEFAULT 1259, refclassid BIGINT DEFAULT 1259, deptype VARCHAR DEFAULT 'i');
CREATE INDEX ON port_owned (refobjid);
-- The columns of each index and constraint.
CREATE TABLE port_keys (oid BIGINT, place INT, attnum SMALLINT, parent_place INT, PRIMARY KEY (oid, place));
CREATE VIEW port_index_keys AS
    SELECT i.*, place - 1 AS port_subscript, attnum AS port_indkey, CAST(0 AS BIGINT) AS port_indclass
    FROM pg_index i JOIN port_keys k ON k.oid = indexrelid;

-- Stands for information_schema, a name that H2 uses itself.
CREATE SCHEMA standard;
CREATE VIEW standard.schemata AS
    SELECT port_database() AS catalog_name, nspname AS schema_name, pg_get_userbyid(nspowner) AS schema_owner,
        NULL::VARCHAR AS default_character_set_catalog, NULL::VARCHAR AS default_character_set_schema, NULL::VARCHAR AS default_character_set_name,
        NULL::VARCHAR AS sql_path
    FROM pg_namespace;
CREATE VIEW standard.tables AS
    SELECT port_database() AS table_catalog, nspname AS table_schema, relname AS table_name,
        CASE WHEN relkind = 'v' THEN 'VIEW' WHEN relpersistence = 't' THEN 'LOCAL TEMPORARY' ELSE 'BASE TABLE' END AS table_type,
        NULL::VARCHAR AS self_referencing_column_name, NULL::VARCHAR AS reference_generation, NULL::VARCHAR AS user_defined_type_catalog,
        NULL::VARCHAR AS user_defined_type_schema,
        NULL::VARCHAR AS user_defined_type_name, CASE relkind WHEN 'v' THEN 'NO' ELSE 'YES' END AS is_insertable_into, 'NO' AS is_typed,
        NULL::VARCHAR AS commit_action
    FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind IN ('r', 'v');
CREATE VIEW standard.columns AS
    SELECT port_database() AS table_catalog, nspname AS table_schema, relname AS table_name, attname AS column_name,
        CAST(attnum AS INT) AS ordinal_position, CASE attgenerated WHEN '' THEN adbin END AS column_default,
        CASE WHEN attnotnull THEN 'NO' ELSE 'YES' END AS is_nullable,
        CASE typelem WHEN 0 THEN format_type(atttypid, NULL) ELSE 'ARRAY' END AS data_type,
        CASE typname WHEN 'varchar', 'bpchar' THEN NULLIF(atttypmod, -1) - 4 END AS character_maximum_length,
        CASE typname WHEN 'varchar', 'bpchar', 'text' THEN COALESCE((NULLIF(atttypmod, -1) - 4) * 4, 1073741824) END AS character_octet_length,
        CASE typname WHEN 'int2' THEN 16 WHEN 'int4' THEN 32 WHEN 'int8' THEN 64 WHEN 'float4' THEN 24 WHEN 'float8' THEN 53
            WHEN 'numeric' THEN (NULLIF(atttypmod, -1) - 4) / 65536 END AS numeric_precision,
        CASE typname WHEN 'int2', 'int4', 'int8', 'float4', 'float8' THEN 2 WHEN 'numeric' THEN 10 END AS numeric_precision_radix,
        CASE typname WHEN 'int2', 'int4', 'int8' THEN 0 WHEN 'numeric' THEN (NULLIF(atttypmod, -1) - 4) % 65536 END AS numeric_scale,
        CASE typname WHEN 'date' THEN 0
            WHEN 'time', 'timetz', 'timestamp', 'timestamptz', 'interval' THEN COALESCE(NULLIF(atttypmod, -1), 6) END AS datetime_precision,
        NULL::VARCHAR AS interval_type, CAST(NULL AS INT) AS interval_precision, NULL::VARCHAR AS character_set_catalog,
        NULL::VARCHAR AS character_set_schema,
        NULL::VARCHAR AS character_set_name, NULL::VARCHAR AS collation_catalog, NULL::VARCHAR AS collation_schema, NULL::VARCHAR AS collation_name,
        NULL::VARCHAR AS domain_catalog,
        NULL::VARCHAR AS domain_schema, NULL::VARCHAR AS domain_name, port_database() AS udt_catalog, 'pg_catalog' AS udt_schema, typname AS udt_name,
        NULL::VARCHAR AS scope_catalog, NULL::VARCHAR AS scope_schema, NULL::VARCHAR AS scope_name, CAST(NULL AS INT) AS maximum_cardinality,
        CAST(attnum AS VARCHAR) AS dtd_identifier, 'NO' AS is_self_referencing, CASE attidentity WHEN '' THEN 'NO' ELSE 'YES' END AS is_identity,
        CASE attidentity WHEN 'a' THEN 'ALWAYS' WHEN 'd' THEN 'BY DEFAULT' END AS identity_generation,
        CAST(seqstart AS VARCHAR) AS identity_start, CAST(seqincrement AS VARCHAR) AS identity_increment,
        CAST(seqmax AS VARCHAR) AS identity_maximum, CAST(seqmin AS VARCHAR) AS identity_minimum,
        CASE WHEN seqcycle THEN 'YES' ELSE 'NO' END AS identity_cycle, CASE attgenerated WHEN '' THEN 'NEVER' ELSE 'ALWAYS' END AS is_generated,
        CASE attgenerated WHEN 's' THEN adbin END AS generation_expression, CASE relkind WHEN 'v' THEN 'NO' ELSE 'YES' END AS is_updatable
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        JOIN pg_attribute ON attrelid = c.oid JOIN pg_type t ON t.oid = atttypid
        LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
        LEFT JOIN port_owned ON refobjid = attrelid AND refobjsubid = attnum LEFT JOIN pg_sequence ON seqrelid = objid
    WHERE relkind IN ('r', 'v');
CREATE VIEW standard.table_constraints AS
    SELECT port_database() AS constraint_catalog, nspname AS constraint_schema, conname AS constraint_name, port_database() AS table_catalog,
        nspname AS table_schema, relname AS table_name,
        CASE contype WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' WHEN 'f' THEN 'FOREIGN KEY' ELSE 'CHECK' END AS constraint_type,
        'NO' AS is_deferrable, 'NO' AS initially_deferred, 'YES' AS enforced
    FROM (SELECT conrelid, conname, contype FROM pg_constraint UNION ALL
            SELECT oid, CONCAT_WS('_', relnamespace, oid, attnum, 'not_null'), 'c' FROM pg_class JOIN pg_attribute ON attrelid = oid WHERE attnotnull)
        JOIN pg_class c ON c.oid = conrelid JOIN pg_namespace n ON n.oid = relnamespace;
CREATE VIEW standard.key_column_usage AS
    SELECT port_database() AS constraint_catalog, nspname AS constraint_schema, conname AS constraint_name, port_database() AS table_catalog,
        nspname AS table_schema, relname AS table_name, attname AS column_name, place AS ordinal_position,
        parent_place AS position_in_unique_constraint
    FROM pg_constraint o JOIN pg_class c ON c.oid = conrelid JOIN pg_namespace n ON n.oid = relnamespace JOIN port_keys k ON k.oid = o.oid
        JOIN pg_attribute a ON attrelid = conrelid AND a.attnum = k.attnum;
