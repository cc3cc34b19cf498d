INSERT INTO boat (name, version) VALUES ('Bea', 0);
CREATE SEQUENCE berth;
