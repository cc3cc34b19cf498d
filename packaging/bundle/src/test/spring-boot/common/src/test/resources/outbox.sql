CREATE TABLE outbox (text VARCHAR);
