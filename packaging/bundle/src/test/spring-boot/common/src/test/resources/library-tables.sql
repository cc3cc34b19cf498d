CREATE TABLE library (id INT);
