"""read_sql_table lets SQLAlchemy reflect the table, and each table that it references."""
import pandas
import sqlalchemy

for driver in ["psycopg", "psycopg2"]:
    engine = sqlalchemy.create_engine(f"postgresql+{driver}://", isolation_level="AUTOCOMMIT")
    with engine.connect() as db:
        db.exec_driver_sql("CREATE TABLE pandas_ports (id int PRIMARY KEY)")
        db.exec_driver_sql("""
            CREATE TABLE pandas_ships (id bigint GENERATED ALWAYS AS IDENTITY (START WITH 5) PRIMARY KEY, name varchar(9) UNIQUE,
                port int REFERENCES pandas_ports CHECK (port > 0), built timestamp, tags text[])""")
        db.exec_driver_sql("CREATE INDEX pandas_by_name ON pandas_ships (lower(name), built DESC)")
        db.exec_driver_sql("INSERT INTO pandas_ships (name, built, tags) VALUES ('Möwe', '2020-02-29 10:00', '{a,b}')")

        rows = pandas.read_sql_table("pandas_ships", db).drop(columns="port").to_dict("records")
        assert rows == [{"id": 5, "name": "Möwe", "built": pandas.Timestamp("2020-02-29 10:00"), "tags": ["a", "b"]}], rows

        ships = sqlalchemy.Table("pandas_ships", sqlalchemy.MetaData(), autoload_with=db)
        assert ships.primary_key.columns.keys() == ["id"]
        assert ships.c.id.identity.start == 5
        assert [key.target_fullname for key in ships.foreign_keys] == ["pandas_ports.id"]
        assert "pandas_by_name" in [index.name for index in ships.indexes]
        db.exec_driver_sql("DROP TABLE pandas_ships")
        db.exec_driver_sql("DROP TABLE pandas_ports")
