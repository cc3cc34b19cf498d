CREATE TABLE shedlock (name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP NOT NULL, locked_at TIMESTAMP NOT NULL, locked_by VARCHAR(255) NOT NULL);

-- No constraint prevents a second row for the same work.
CREATE TABLE work (id BIGINT AUTO_INCREMENT PRIMARY KEY, kind VARCHAR(30), number BIGINT, process BIGINT);
CREATE INDEX ON work (kind, number);
