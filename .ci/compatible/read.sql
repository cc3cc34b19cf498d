-- This checkout must give the same answers as the commit that has written the database.
SELECT id, name, balance, LENGTH(notes), RAWTOHEX(HASH('SHA-256', photo)), ORA_HASH(notes) FROM customers ORDER BY id;
SELECT * FROM orders ORDER BY id;
SELECT id FROM orders USE INDEX (orders_by_time) ORDER BY at DESC LIMIT 5;
SELECT * FROM totals ORDER BY customer;
SELECT table_name, constraint_type FROM information_schema.table_constraints ORDER BY 1, 2;
SELECT user_name, is_admin FROM information_schema.users ORDER BY 1;
SELECT grantee, rights, table_name FROM information_schema.rights ORDER BY 1, 2, 3;
