"""psycopg2 writes its parameters into the text, with casts."""
import datetime
import decimal

import psycopg2
import psycopg2.extras

db = psycopg2.connect("")
assert psycopg2.extras.HstoreAdapter.get_oids(db) == ((), ())
with db, db.cursor() as cursor:
    cursor.execute(
        "CREATE TABLE psycopg2_ships (id serial PRIMARY KEY, name text, tons numeric, built timestamptz, tags text[], logo bytea)")
with db, db.cursor() as cursor:
    built = datetime.datetime(2020, 2, 29, 10, tzinfo=datetime.timezone.utc)
    values = ("Möwe's \\", decimal.Decimal("1.5"), built, ["a", "b"])
    cursor.execute(
        "INSERT INTO psycopg2_ships (name, tons, built, tags, logo) VALUES (%s, %s, %s, %s, %s) RETURNING id", (*values, b"\0\xff"))
    assert cursor.fetchall() == [(1,)]
    cursor.execute("SELECT name, tons, built, tags, logo FROM psycopg2_ships WHERE id IN %s", [(1, 2)])
    row = cursor.fetchone()
    assert (row[:4], bytes(row[4])) == (values, b"\0\xff"), row
with db, db.cursor() as cursor:
    cursor.execute("DROP TABLE psycopg2_ships")
