INSERT INTO boat (name, launched, version) VALUES ('Ada', DATE '1990-02-28', 0);
