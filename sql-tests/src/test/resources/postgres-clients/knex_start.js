const assert = require('node:assert/strict');
const db = require('knex')({ client: 'pg', connection: {} });

async function main() {
  await db.schema.createTable('knex_ships', (table) => {
    table.increments();
    table.string('name').notNullable().unique();
    table.integer('tons');
  });
  assert.equal(await db.schema.hasTable('knex_ships'), true);
  assert.equal(await db.schema.hasColumn('knex_ships', 'tons'), true);
  assert.equal((await db('knex_ships').columnInfo('name')).maxLength, 255);
  assert.deepEqual(await db('knex_ships').insert([{ name: 'a', tons: 1 }, { name: 'b' }]).returning('id'), [{ id: 1 }, { id: 2 }]);
  await db.transaction(async (ships) => {
    assert.deepEqual(await ships('knex_ships').insert({ name: 'a', tons: 2 }).onConflict('name').merge().returning('*'),
      [{ id: 1, name: 'a', tons: 2 }]);
    assert.deepEqual(await ships('knex_ships').where({ id: 1 }).increment('tons', 3).returning('tons'), [{ tons: 5 }]);
  });
  assert.deepEqual(await db('knex_ships').whereNull('tons').del().returning(['name']), [{ name: 'b' }]);
  await db.schema.dropTable('knex_ships');
}

main().finally(() => db.destroy());
