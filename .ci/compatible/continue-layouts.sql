-- This checkout adds its own layouts to those of the earlier commit.
UPDATE boats SET berth = 'west' WHERE id = 3;
DELETE FROM boats WHERE id = 1;
ALTER TABLE boats DROP COLUMN kind;
ALTER TABLE boats ADD masts INT DEFAULT 2;
INSERT INTO boats(id, name, masts) VALUES (100, 'Inga', 1);
INSERT INTO expected SELECT 'layouts continue', LISTAGG(CONCAT(flag, crew, berth, masts), ' ') WITHIN GROUP (ORDER BY id) = 'DK3west2 DK52 NO32 NO1'
  FROM boats WHERE id IN (3, 4, 5, 100);
