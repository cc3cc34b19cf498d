CREATE TABLE application (id INT);
