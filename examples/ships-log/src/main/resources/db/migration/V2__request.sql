-- The same value in each attempt to write an entry, so that a repeated INSERT cannot store it twice.
ALTER TABLE entry ADD request UUID UNIQUE;
