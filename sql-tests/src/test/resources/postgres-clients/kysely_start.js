const assert = require('node:assert/strict');
const { Kysely, PostgresDialect } = require('kysely');
const { Pool } = require('pg');

const db = new Kysely({ dialect: new PostgresDialect({ pool: new Pool() }) });

async function main() {
  await db.schema.createTable('kysely_ships')
    .addColumn('id', 'serial', (column) => column.primaryKey())
    .addColumn('name', 'text', (column) => column.notNull().unique())
    .addColumn('tons', 'integer')
    .execute();
  assert.deepEqual(await db.insertInto('kysely_ships').values([{ name: 'a', tons: 1 }, { name: 'b' }]).returning('id').execute(),
    [{ id: 1 }, { id: 2 }]);
  await db.transaction().execute(async (ships) => {
    const upsert = ships.insertInto('kysely_ships').values({ name: 'a' }).onConflict((key) => key.column('name').doUpdateSet({ tons: 2 }));
    assert.deepEqual(await upsert.returningAll().execute(), [{ id: 1, name: 'a', tons: 2 }]);
    const update = ships.updateTable('kysely_ships').set((row) => ({ tons: row('tons', '+', 3) })).where('id', '=', 1);
    assert.deepEqual(await update.returning('tons as weight').execute(), [{ weight: 5 }]);
  });
  assert.deepEqual(await db.deleteFrom('kysely_ships').where('tons', 'is', null).returning('name').execute(), [{ name: 'b' }]);
  await db.schema.dropTable('kysely_ships').execute();
}

main().finally(() => db.destroy());
