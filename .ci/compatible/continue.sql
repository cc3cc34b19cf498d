-- This checkout continues to write. The table accepts only TRUE.
CREATE TABLE expected (what VARCHAR, holds BOOLEAN NOT NULL, CONSTRAINT expectation CHECK (holds));
INSERT INTO customers(id, name) VALUES (1000, 'new');
INSERT INTO orders(customer, number) VALUES (1000, NEXT VALUE FOR numbers);
INSERT INTO expected SELECT 'sequences continue', id > 500 AND number >= 1010 FROM orders WHERE customer = 1000;
ALTER TABLE orders ADD COLUMN channel VARCHAR DEFAULT 'web' NOT NULL;
