package org.flotilladb.junit;

import javax.sql.DataSource;

/** Prepares the database that the tests get copies of, for example with Flyway. A class needs a constructor without parameters. */
public interface DatabaseSetup {
    void run(DataSource database) throws Exception;
}
