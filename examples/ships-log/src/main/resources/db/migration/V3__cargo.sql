-- Ten holds, each with 100 barrels at first, and the record of all moves between them.
CREATE TABLE hold (id INT PRIMARY KEY, barrels INT NOT NULL);
INSERT INTO hold SELECT x, 100 FROM SYSTEM_RANGE(0, 9);
CREATE TABLE move (id BIGINT PRIMARY KEY, source INT NOT NULL REFERENCES hold, target INT NOT NULL REFERENCES hold);
