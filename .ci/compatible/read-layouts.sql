-- By a scan, by key, by both indexes, and by programs at the Stores.
SELECT * FROM boats ORDER BY id;
SELECT * FROM boats WHERE id = 1;
SELECT * FROM boats WHERE name = 'Dora';
SELECT id, flag FROM boats USE INDEX (boats_by_crew) WHERE crew = 3 ORDER BY id;
SELECT crew, COUNT(*) FROM boats USE INDEX () WHERE flag = 'DK' OR berth IS NULL GROUP BY crew ORDER BY crew;
