"""asyncpg asks the catalog about each array type, and its pool resets the session."""
import asyncio
import decimal

import asyncpg


async def main():
    async with asyncpg.create_pool(min_size=1, max_size=1) as pool:
        await pool.execute("CREATE TABLE asyncpg_ships (id int PRIMARY KEY, sizes numeric(5,1)[], tags text[])")
        async with pool.acquire() as db, db.transaction():
            sizes = [decimal.Decimal("1.5"), None]
            await db.execute("INSERT INTO asyncpg_ships VALUES ($1, $2, $3)", 1, sizes, ["a", "b"])
            row = await db.fetchrow("SELECT * FROM asyncpg_ships WHERE id = ANY($1)", [1, 2])
            assert tuple(row) == (1, sizes, ["a", "b"]), row
            await db.execute("SET application_name = 'borrowed'")
        assert await pool.fetchval("SHOW application_name") == ""
        await pool.execute("DROP TABLE asyncpg_ships")


asyncio.run(main())
