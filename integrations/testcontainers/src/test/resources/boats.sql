CREATE TABLE boats (id INT PRIMARY KEY, name VARCHAR(40));
INSERT INTO boats VALUES (1, 'Ægir; the first');
